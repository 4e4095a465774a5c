#include "restore/staged_key.h"

#include "redis/rdb_types.h"
#include "redis/reply_error.h"
#include "redis/request_text.h"
#include "session/staging_keys.h"

#include <set>
#include <utility>

namespace redisctl {

namespace {

constexpr size_t most_piece_words = 2'000, most_piece_bytes = 256u << 10;
// A field that expires sooner may be gone when the length is verified.
constexpr int64_t lasting_field_ms = 3'600'000;

// Returns a Published. UNLINK frees the old value in the background, which RENAME would not.
constexpr std::string_view publish_script = R"lua(local length = redis.call(ARGV[1], KEYS[1])
if length < tonumber(ARGV[2]) then redis.call('UNLINK', KEYS[1]) return 3 end
if length == 0 then return 2 end
if ARGV[3] == 'replace' then redis.call('UNLINK', KEYS[2]) end
if redis.call('RENAMENX', KEYS[1], KEYS[2]) == 0 then redis.call('UNLINK', KEYS[1]) return 0 end
if ARGV[4] ~= '0' then redis.call('PEXPIREAT', KEYS[2], ARGV[4]) end
if ARGV[5] == '1' then redis.call('BLESS', 'SET', KEYS[2], 'NO-EVICT') end
return 1)lua";

std::vector<redis::Request> staging_requests(const RestoreFile& file) {
    const std::string key = staging_key(0);
    std::set<redis::Request> requests{{"EVAL", "return 0", "1", key},
                                      {"UNLINK", key},
                                      {"EXISTS", key},
                                      {"RENAMENX", key, key},
                                      {"PEXPIREAT", key, "1"}};
    for (const auto& [place, value] : file.large) {
        if (!value.cost.piece) continue;
        const redis::CollectionCommands commands = *redis::collection_commands(value.type);
        requests.insert(redis::Request{std::string(commands.add), key, "0", "0"});
        requests.insert(redis::Request{std::string(commands.length), key});
        if (redis::is_expiring_hash(value.type))
            requests.insert(redis::Request{"HPEXPIREAT", key, "1", "FIELDS", "1", "0"});
    }
    return {requests.begin(), requests.end()};
}

// A server checks a command when it queues it. Closing the connection discards the transaction.
Result<std::string> first_refusal(Context& context, const fleet::Node& master,
                                  const std::vector<redis::Request>& tried) {
    const auto pipeline = context.pipeline(master, {Deadline::never(), Millis(10'000)});
    const std::vector<redis::Request> multi{{"MULTI"}};
    for (const std::vector<redis::Request>& requests : {multi, tried}) {
        for (const redis::Request& request : requests) TRY(pipeline->put(redis::encode(request)));
        TRY_ASSIGN(const std::vector<redis::Value> replies, pipeline->take(requests.size()));
        for (size_t i = 0; i < requests.size(); i++)
            if (replies[i].is_error()) return redis::reply_error(replies[i], requests[i].front()).message;
    }
    return "";
}

}  // namespace

Result<std::string> why_no_staging(Context& context, const fleet::Node& master, const RestoreFile& file) {
    return first_refusal(context, master, staging_requests(file));
}

Result<std::string> why_no_blessing(Context& context, const fleet::Node& master) {
    return first_refusal(context, master, {{"BLESS", "SET", staging_key(0), "NO-EVICT"}});
}

void append_publish(std::string& out, const std::string& staging, const redis::RdbKey& key, const StagedLength& length,
                    bool replaces) {
    const std::string least = std::to_string(length.least);
    const std::string expiry = std::to_string(key.expires_at_ms.value_or(0));
    const char* mode = replaces ? "replace" : "keep";
    const char* blesses = key.is_blessed ? "1" : "0";
    redis::append_request(
        out, {"EVAL", publish_script, "2", staging, key.name, length.command, least, mode, expiry, blesses});
}

PieceWriter::PieceWriter(RequestWindow& window, EndRequest end_request, std::string staging, uint8_t type,
                         int64_t now_ms)
    : window_(window),
      end_request_(std::move(end_request)),
      staging_(std::move(staging)),
      commands_(*redis::collection_commands(type)),
      now_ms_(now_ms),
      reader_(type, std::bind_front(&PieceWriter::add, this)) {}

Result<void> PieceWriter::add(const redis::RdbElement& element) {
    const std::optional<int64_t>& expiry = element.expires_at_ms;
    if (expiry && *expiry <= now_ms_) return {};
    if (expiry) expiring_[*expiry].emplace_back(element.first);
    if (!expiry || *expiry > now_ms_ + lasting_field_ms) lasting_elements_++;
    const size_t bytes = piece_.size() + element.first.size() + element.second.value_or("").size();
    if (bytes >= most_piece_bytes || words_ >= most_piece_words) {
        if (element.second) return send_piece({element.first, *element.second});
        return send_piece({element.first});
    }
    redis::append_word(piece_, element.first);
    if (element.second) redis::append_word(piece_, *element.second);
    words_ += element.second ? 2 : 1;
    return {};
}

// The last words may be huge, so they are not copied.
Result<void> PieceWriter::send_piece(const std::vector<std::string_view>& last_words) {
    std::string& out = window_.out();
    redis::append_header(out, '*', 2 + std::exchange(words_, 0) + last_words.size());
    redis::append_word(out, commands_.add);
    redis::append_word(out, staging_);
    out += piece_;
    piece_.clear();
    for (const std::string_view word : last_words) {
        redis::append_header(out, '$', word.size());
        TRY(window_.write(word));
        out += "\r\n";
    }
    TRY(end_request_(commands_.add));
    for (const auto& [time, fields] : std::exchange(expiring_, {})) {
        const std::string count = std::to_string(fields.size());
        redis::append_request(out, {"HPEXPIREAT", staging_, std::to_string(time), "FIELDS", count}, fields);
        TRY(end_request_("HPEXPIREAT"));
    }
    return {};
}

Result<StagedLength> PieceWriter::finish() {
    TRY(reader_.finish());
    if (words_ > 0) TRY(send_piece({}));
    return StagedLength{commands_.length, lasting_elements_};
}

}  // namespace redisctl
