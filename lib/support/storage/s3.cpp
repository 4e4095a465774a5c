#include "storage/s3.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "storage/aws_config.h"
#include "storage/s3_client.h"

#include <fmt/core.h>
#include <openssl/evp.h>

#include <algorithm>
#include <cctype>
#include <list>
#include <pugixml.hpp>
#include <utility>

namespace redisctl::storage {

namespace {

constexpr size_t upload_memory_bytes = 24u << 20, first_range_bytes = 256u << 10, range_bytes = 4u << 20;
constexpr Millis abort_timeout{5'000};

// Also required by buckets with Object Lock. Empty if OpenSSL's policy forbids MD5.
std::string content_md5(std::string_view bytes) {
    std::string digest(EVP_MAX_MD_SIZE, '\0');
    unsigned size = 0;
    EVP_Digest(bytes.data(), bytes.size(), reinterpret_cast<unsigned char*>(digest.data()), &size, EVP_md5(), nullptr);
    return base64_encode(digest.substr(0, size));
}

// Not a stream, because pugixml may have been built for another C++ standard library.
struct XmlText final : pugi::xml_writer {
    void write(const void* data, size_t size) override { text.append(static_cast<const char*>(data), size); }
    std::string text;
};

// A multipart upload. Parts are sent while the next one is filled, and the object appears when it is completed.
class S3Upload final : public Upload {
  public:
    S3Upload(std::shared_ptr<S3Client> client, std::string key, std::string id)
        : client_(std::move(client)), key_(std::move(key)), id_(std::move(id)) {}

    ~S3Upload() override {
        sending_.clear();
        if (is_committed_) return;
        const interrupt::Patience until_the_next_signal(interrupt::count() + 1);
        S3Request abort{.method = "DELETE", .key = key_, .query = {{"uploadId", id_}}};
        (void)client_->wait(abort, Deadline::after(abort_timeout));
    }

    Result<void> write(std::string_view bytes) override {
        while (!bytes.empty()) {
            const size_t size = s3_part_bytes(expected_bytes_, parts_);
            filling_.reserve(size);
            const std::string_view taken = bytes.substr(0, size - filling_.size());
            filling_ += taken;
            bytes.remove_prefix(taken.size());
            if (filling_.size() < size) break;
            TRY(start_part());
            while (!sending_.empty() && (sending_.size() + 1) * size > memory_bytes_) TRY(finish_oldest_part());
        }
        return {};
    }

    Result<void> finish() override {
        if (parts_ == 0 || !filling_.empty()) TRY(start_part());
        while (!sending_.empty()) TRY(finish_oldest_part());
        std::string().swap(filling_);
        return {};
    }

    Result<void> commit() override {
        XmlText xml;
        completion_.save(xml, "", pugi::format_raw);
        S3Request complete{.method = "POST", .key = key_, .query = {{"uploadId", id_}}, .body = xml.text};
        const auto completed = client_->ask(complete, "CompleteMultipartUploadResult");
        // If only the answer was lost, the retry finds no upload any more, but the object exists.
        S3Request probe{.key = key_, .headers = {"Range: bytes=0-0"}};
        is_committed_ = completed || (completed.error().reason == "NoSuchUpload" && client_->wait(probe));
        return is_committed_ ? Result<void>{} : as_write(fail(completed.error()));
    }

    void expect_size(uint64_t bytes) override { expected_bytes_ = bytes; }
    void conserve_memory() override { memory_bytes_ = 0; }

  private:
    Result<void> start_part() {
        S3Request& part = sending_.emplace_back(S3Request{.method = "PUT", .key = key_, .is_part = true});
        part.query = {{"partNumber", std::to_string(++parts_)}, {"uploadId", id_}};
        part.body.swap(filling_);
        if (const std::string md5 = content_md5(part.body); !md5.empty()) part.headers = {"Content-MD5: " + md5};
        return as_write(client_->start(part));
    }

    Result<void> finish_oldest_part() {
        S3Request& part = sending_.front();
        TRY(as_write(client_->wait(part)));
        pugi::xml_node entry = uploaded_.append_child("Part");
        entry.append_child("PartNumber").text() = part.query["partNumber"].c_str();
        entry.append_child("ETag").text() = part.transfer->header("ETag").c_str();
        filling_.swap(part.body);
        filling_.clear();
        sending_.pop_front();
        return {};
    }

    // Errors become io, so that callers do not take them for a failure of the Redis node that they are reading.
    Result<void> as_write(Result<void> result) const {
        if (result || result.error().code == ErrorCode::interrupted) return result;
        const Error& error = result.error();
        return fail(Error{ErrorCode::io,
                          fmt::format("s3://{}/{} could not be written", client_->bucket(), printable(key_)),
                          fmt::format("{}: {}", error.message, error.cause), error.hint, error.reason});
    }

    const std::shared_ptr<S3Client> client_;
    const std::string key_, id_;
    std::string filling_;
    std::list<S3Request> sending_;
    size_t parts_ = 0, memory_bytes_ = upload_memory_bytes;
    uint64_t expected_bytes_ = 0;
    pugi::xml_document completion_;
    pugi::xml_node uploaded_ = completion_.append_child("CompleteMultipartUpload");
    bool is_committed_ = false;
};

class S3Storage final : public Storage {
  public:
    explicit S3Storage(std::shared_ptr<S3Client> client) : client_(std::move(client)) {}

    Result<std::vector<Entry>> list(const std::string& directory) override {
        const std::string prefix = key_of(join(directory, ""));
        S3Request request{.key = {}, .query = {{"delimiter", "/"}, {"list-type", "2"}, {"prefix", prefix}}};
        std::vector<Entry> entries;
        const auto add = [&](std::string_view key, Entry entry) {
            if (!key.starts_with(prefix) || key == prefix) return;
            entry.name = split(key.substr(prefix.size()), '/').front();
            entries.push_back(std::move(entry));
        };
        while (true) {
            TRY_ASSIGN(const pugi::xml_document xml, client_->ask(request, "ListBucketResult"));
            const pugi::xml_node page = xml.child("ListBucketResult");
            for (const pugi::xml_node object : page.children("Contents"))
                add(object.child_value("Key"), {{}, false, object.child("Size").text().as_ullong()});
            for (const pugi::xml_node group : page.children("CommonPrefixes"))
                add(group.child_value("Prefix"), {{}, true});
            if (!page.child("IsTruncated").text().as_bool()) return entries;
            const std::string next = page.child_value("NextContinuationToken");
            if (std::exchange(request.query["continuation-token"], next) == next)
                return fail(ErrorCode::io, fmt::format("the listing of {} is incomplete", printable(directory)),
                            "the store sent no new continuation token");
            request.transfer.reset();
        }
    }

    // In ranges, so that memory is bounded and a retry repeats little.
    Result<void> read(const std::string& path, const Consumer& consume) override {
        std::string etag;
        for (uint64_t offset = 0, size = 1; offset < size;) {
            S3Request request{.key = key_of(path)};
            const uint64_t length = offset == 0 ? first_range_bytes : range_bytes;
            request.headers = {fmt::format("Range: bytes={}-{}", offset, offset + length - 1)};
            const Result<void> received = client_->wait(request);
            if (!received && offset == 0 && received.error().reason == "InvalidRange") return {};  // it is empty
            TRY(received);
            net::Transfer& answer = *request.transfer;
            // A store may ignore the range if it covers the whole object.
            if (offset == 0 && answer.status() == 200) return consume(answer.body());
            if (offset == 0) etag = answer.header("ETag");
            const std::string range = answer.header("Content-Range");
            size = static_cast<uint64_t>(parse_int(name_of(range)).value_or(0));
            if (answer.header("ETag") != etag || !range.starts_with(fmt::format("bytes {}-", offset)) || size == 0 ||
                answer.body().empty())
                return fail(ErrorCode::io, fmt::format("{} changed while it was being read", printable(path)),
                            "the store sent a different version or byte range", "run the command again");
            offset += answer.body().size();
            TRY(consume(answer.body()));
        }
        return {};
    }

    Result<std::unique_ptr<Upload>> create(const std::string& directory, const std::string& name) override {
        S3Request request{.method = "POST", .key = key_of(join(directory, name)), .query = {{"uploads", ""}}};
        const std::string& encryption = client_->server_side_encryption();
        if (!encryption.empty()) request.headers = {"x-amz-server-side-encryption: " + encryption};
        Result<pugi::xml_document> xml = client_->ask(request, "InitiateMultipartUploadResult");
        if (!xml && xml.error().reason == "AccessDenied" && encryption.empty())
            xml.error().hint += "; if a policy requires server-side encryption, set REDISCTL_S3_SSE";
        TRY(xml);
        return std::make_unique<S3Upload>(client_, request.key, xml->first_child().child_value("UploadId"));
    }

    // The upload is aborted at once, so no object appears.
    Result<void> check_writable(const std::string& directory) override {
        // SeaweedFS would create a missing bucket.
        S3Request listing{.key = {}, .query = {{"list-type", "2"}, {"max-keys", "1"}}};
        listing.query["prefix"] = key_of(join(directory, ""));
        if (Result<void> listed = client_->wait(listing); !listed && listed.error().reason == "NoSuchBucket")
            return listed;
        TRY(create(directory, "redisctl-write-test"));
        return {};
    }

    Result<void> remove(const std::string& directory, const std::string& name) override {
        S3Request request{.method = "DELETE", .key = key_of(join(directory, name))};
        Result<void> removed = client_->wait(request);
        return !removed && removed.error().reason == "NoSuchKey" ? Result<void>{} : removed;
    }

  private:
    std::string key_of(const std::string& url) const {
        return url.substr(std::min(url.size(), s3_scheme.size() + client_->bucket().size() + 1));
    }

    const std::shared_ptr<S3Client> client_;
};

}  // namespace

// An upload has at most 10,000 parts, and Cloudflare R2 requires all but the last to be equal. So the size is chosen
// for twice the estimate, and grows only when the upload would otherwise run out of parts.
size_t s3_part_bytes(uint64_t expected_bytes, size_t parts_before) {
    constexpr size_t mebibyte = 1u << 20, equal_parts = 9'000, parts_per_doubling = 125;
    constexpr size_t smallest = 8 * mebibyte, largest = 4096 * mebibyte;
    const size_t size = std::max<size_t>(smallest, (2 * expected_bytes / equal_parts / mebibyte + 1) * mebibyte);
    const size_t doublings = parts_before < equal_parts ? 0 : 1 + (parts_before - equal_parts) / parts_per_doubling;
    return std::min(size << doublings, largest);
}

Result<std::shared_ptr<Storage>> s3_storage(const std::string& url, const Environment& environment, net::Loop* loop) {
    std::vector<std::string_view> segments = split(std::string_view(url).substr(s3_scheme.size()), '/');
    if (segments.size() > 1 && segments.back().empty()) segments.pop_back();
    const std::string bucket(segments.empty() ? "" : segments.front());
    const auto is_odd = [](unsigned char c) { return std::isalnum(c) == 0 && c != '-' && c != '.' && c != '_'; };
    if (bucket.empty() || std::ranges::any_of(bucket, is_odd))
        return fail(ErrorCode::usage, "the S3 URL has no valid bucket name",
                    "the expected format is s3://BUCKET/PREFIX",
                    "set the endpoint in AWS_ENDPOINT_URL, and the credentials in the AWS environment variables");
    // HTTP clients and servers normalize these, which would change the key.
    if (std::ranges::any_of(segments, [](std::string_view one) { return one.empty() || one == "." || one == ".."; }))
        return fail(ErrorCode::usage, fmt::format("{} is not a valid S3 URL", printable(url)),
                    "it contains //, /./ or /../");
    TRY_ASSIGN(AwsConfig config, read_aws_config(environment));
    return std::make_shared<S3Storage>(std::make_shared<S3Client>(std::move(config), bucket, environment, loop));
}

}  // namespace redisctl::storage
