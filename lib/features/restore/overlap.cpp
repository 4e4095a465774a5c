#include "restore/overlap.h"

#include "redis/reply_error.h"
#include "redis/request_text.h"
#include "restore/request_window.h"

#include <fmt/core.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace redisctl {

namespace {

// Sends one request about each live key of the file.
class KeyLookup final : public redis::RdbVisitor {
  public:
    struct Key {
        std::string name;
        uint64_t database = 0, place = 0, bytes = 0;  // bytes: estimated memory
        uint8_t type = 0;
        uint64_t expiry_bytes = 0;  // of those
    };
    using Take = std::function<Result<void>(const Key&, const redis::Value&)>;

    KeyLookup(Context& context, const fleet::Node& master, const RestoreFile& file, std::string prefix,
              redis::Request command, Take take)
        : context_(context),
          file_(file),
          prefix_(std::move(prefix)),
          command_(std::move(command)),
          take_(std::move(take)),
          window_(context.pipeline(master, {Deadline::never(), Millis(60'000)}),
                  std::bind_front(&KeyLookup::take_replies, this)) {}

    Result<void> run() {
        const auto show = [&](uint64_t) {
            context_.messages().progress(fmt::format("looking up key {} of {}", place_, file_.facts.keys()));
        };
        TRY(visit_keys(file_, *this, show));
        return window_.receive(window_.unanswered());
    }

    Result<void> key(const redis::RdbKey& key) override {
        is_live_ = file_.selection.has(key) && !has_expired(key);
        key_ = {prefix_ + key.name, key.database, place_++, key_memory(key), key.type, expiry_memory(key)};
        return {};
    }
    Result<void> value(std::string_view /*bytes*/) override { return {}; }
    void value_size(const redis::RdbValueSize& size) override { key_.bytes += estimate_memory(key_.type, size); }
    Result<void> value_ends() override {
        if (!is_live_) return {};
        if (std::exchange(selected_, key_.database) != key_.database) {
            redis::append_request(window_.out(), {"SELECT", std::to_string(key_.database)});
            asked_.emplace_back();
            TRY(window_.end_request());
        }
        redis::append_header(window_.out(), '*', command_.size() + 1);
        for (const std::string& word : command_) redis::append_word(window_.out(), word);
        redis::append_word(window_.out(), key_.name);
        asked_.emplace_back(std::move(key_));
        return window_.end_request();
    }
    Result<void> function(std::string_view /*code*/) override { return {}; }

  private:
    Result<void> take_replies(const std::vector<redis::Value>& replies) {
        for (const redis::Value& reply : replies) {
            const std::optional<Key>& asked = asked_.front();
            if (!asked && reply.is_error()) return fail(redis::reply_error(reply, "SELECT"));
            if (asked) TRY(take_(*asked, reply));
            asked_.pop_front();
        }
        return {};
    }

    Context& context_;
    const RestoreFile& file_;
    std::string prefix_;
    redis::Request command_;
    Take take_;
    RequestWindow window_;
    std::deque<std::optional<Key>> asked_;  // nullopt: a SELECT
    Key key_;
    uint64_t place_ = 0, selected_ = 0;
    bool is_live_ = false;
};

// A difference within the error of the estimate counts as none, so that a nearly full server accepts its own backup.
// A larger live value earns no credit, because it may be the last one to be replaced.
uint64_t reused_memory(uint64_t estimate, uint64_t live) {
    constexpr uint64_t error_per_key = 32;
    return estimate <= live + live / 3 + error_per_key ? estimate : live;
}

}  // namespace

Result<KeyOverlap> find_existing_keys(Context& context, const fleet::Node& master, const RestoreFile& file,
                                      const std::string& prefix) {
    KeyOverlap overlap;
    const auto take = [&](const KeyLookup::Key& key, const redis::Value& reply) -> Result<void> {
        if (reply.is_error()) return fail(redis::reply_error(reply, "EXISTS"));
        if (reply.integer == 0) return {};
        overlap.existing[key.database]++;
        overlap.existing_places.insert(key.place);
        overlap.existing_bytes += key.bytes;
        if (file.large.contains(key.place)) overlap.existing_large.insert(key.place);
        return {};
    };
    TRY(KeyLookup(context, master, file, prefix, {"EXISTS"}, take).run());
    return overlap;
}

Result<KeyOverlap> find_replaced_keys(Context& context, const fleet::Node& master, const RestoreFile& file) {
    KeyOverlap overlap;
    uint64_t largest_staged = 0;  // such a value exists twice until it gets its name
    const auto take = [&](const KeyLookup::Key& key, const redis::Value& reply) -> Result<void> {
        if (reply.is_error()) {
            overlap.why_unknown = redis::reply_error(reply, "MEMORY").message;
            return fail(ErrorCode::refused, overlap.why_unknown);  // only ends the lookup
        }
        if (reply.is_nil()) return {};
        const Millis stall = stall_of_freeing(reply.integer);
        if (stall > harmless_stall) overlap.replaced[key.place] = {key_text(key.name, key.database), stall};
        const uint64_t reused = reused_memory(key.bytes, static_cast<uint64_t>(reply.integer) + key.expiry_bytes);
        overlap.existing_bytes += reused;
        const bool is_split = file.large.contains(key.place) && file.large.at(key.place).cost.piece;
        if (is_split || stall > harmless_stall) largest_staged = std::max(largest_staged, reused);
        return {};
    };
    const Result<void> done = KeyLookup(context, master, file, "", {"MEMORY", "USAGE"}, take).run();
    if (overlap.why_unknown.empty()) TRY(done);
    overlap.existing_bytes -= largest_staged;
    return overlap;
}

}  // namespace redisctl
