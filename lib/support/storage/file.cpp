#include "storage/file.h"

#include "base/sealed_name.h"

#include <functional>
#include <utility>

namespace redisctl::storage {

namespace {

// Chooses a decoder by the first bytes of a stream; without a match they pass unchanged.
class DetectingStage final : public Stage {
  public:
    using Choose = std::function<std::unique_ptr<Stage>(std::string_view head, const Consumer& out)>;
    DetectingStage(Choose choose, Consumer out) : choose_(std::move(choose)), out_(std::move(out)) {}

    Result<void> write(std::string_view bytes) override {
        if (!choose_) return decoder_ ? decoder_->write(bytes) : out_(bytes);
        head_ += bytes;
        return head_.size() < sealed_magic.size() ? Result<void>{} : decide();
    }

    Result<void> finish() override {
        if (choose_) TRY(decide());
        return decoder_ ? decoder_->finish() : Result<void>{};
    }

  private:
    Result<void> decide() {
        decoder_ = std::exchange(choose_, nullptr)(head_, out_);
        return write(std::exchange(head_, {}));
    }

    Choose choose_;
    Consumer out_;
    std::string head_;
    std::unique_ptr<Stage> decoder_;
};

std::unique_ptr<Stage> decompressor_for(std::string_view head, const Consumer& out) {
    if (head.starts_with(zstd_magic)) return zstd_decoder(out);
    return head.starts_with(gzip_magic) ? gzip_decoder(out) : nullptr;
}

}  // namespace

std::string Encoding::ending() const {
    return std::string(compressed ? ".zst" : "") + (passphrase ? sealed_suffix : "");
}

Result<Encoding> encoding_with(const std::string& passphrase_file) {
    if (passphrase_file.empty()) return Encoding();
    const auto passphrase = std::make_shared<Passphrase>(passphrase_file);
    TRY(passphrase->new_key(SealVersion::data));
    return Encoding{.passphrase = passphrase};
}

void Digester::add(std::string_view bytes) {
    constexpr size_t batch_bytes = 2u << 20;
    bytes_ += bytes.size();
    filling_ += bytes;
    if (filling_.size() < batch_bytes) return;
    if (job_.valid()) job_.get();
    filling_.swap(hashing_);
    filling_.clear();
    // If no thread can be started, get() runs the job.
    job_ = std::async(std::launch::async | std::launch::deferred, [this] { sha256_.add(hashing_); });
}

Digest Digester::finish() {
    if (job_.valid()) job_.get();
    sha256_.add(filling_);
    return {bytes_, sha256_.hex()};
}

FileWriter::FileWriter(std::unique_ptr<Upload> upload, const Encoding& encoding) : upload_(std::move(upload)) {
    input_ = [this](std::string_view bytes) {
        digester_.add(bytes);
        return upload_->write(bytes);
    };
    const auto prepend = [this](std::unique_ptr<Stage> stage) {
        input_ = std::bind_front(&Stage::write, stage.get());
        stages_.insert(stages_.begin(), std::move(stage));
    };
    if (encoding.passphrase) prepend(encoding.passphrase->encryptor(input_));
    if (encoding.compressed) prepend(zstd_encoder(input_));
}

Result<Digest> FileWriter::finish() {
    for (const std::unique_ptr<Stage>& stage : stages_) TRY(stage->finish());
    stages_.clear();
    TRY(upload_->finish());
    return digester_.finish();
}

Result<FileRead> read_file(Storage& storage, const std::string& path, Passphrase& passphrase, const Consumer& consume) {
    FileRead file;
    Result<void> consumed, decoded;
    DetectingStage decompress(decompressor_for, [&](std::string_view bytes) { return consumed = consume(bytes); });
    const auto decryptor_for = [&](std::string_view head, const Consumer& out) {
        file.encrypted = head.starts_with(sealed_magic);
        return file.encrypted ? passphrase.decryptor(out) : nullptr;
    };
    DetectingStage decrypt(decryptor_for, std::bind_front(&Stage::write, &decompress));
    Digester digester;
    TRY(storage.read(path, [&](std::string_view bytes) {
        digester.add(bytes);
        if (decoded) decoded = decrypt.write(bytes);
        return consumed;
    }));
    if (decoded) decoded = decrypt.finish();
    if (decoded) decoded = decompress.finish();
    TRY(consumed);
    file.stored = digester.finish();
    if (!decoded) file.undecoded = std::move(decoded).error();
    return file;
}

}  // namespace redisctl::storage
