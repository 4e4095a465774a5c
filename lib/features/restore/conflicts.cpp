#include "restore/conflicts.h"

#include "redis/dump_payload.h"
#include "redis/reply_error.h"
#include "redis/request_text.h"
#include "restore/value_summary.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <span>
#include <utility>

namespace redisctl {

namespace {

constexpr size_t most_listed_conflicts = 1'000, compared_batch_keys = 5'000;
// Limits a batch, and a single value, whose DUMP blocks the master.
constexpr uint64_t most_compared_bytes = 4u << 20;

struct ComparedKey {
    KeyConflict conflict;
    uint64_t place = 0;
    uint8_t type = 0;
    std::string value;
    std::optional<uint64_t> dumped_bytes;  // the live value's memory, if it is read
};

std::string_view length_command_for(std::string_view type) {
    if (type == "string") return "STRLEN";
    if (type == "list") return "LLEN";
    if (type == "set") return "SCARD";
    if (type == "zset") return "ZCARD";
    if (type == "hash") return "HLEN";
    if (type == "stream") return "XLEN";
    return "TYPE";  // its reply is no number, so the length stays unknown
}

std::optional<uint64_t> size_in_reply(const redis::Value& reply) {
    if (reply.type != redis::Value::Type::integer) return std::nullopt;
    return static_cast<uint64_t>(reply.integer);
}

// Completes the key's conflict with the reply to DUMP or to the length command. False if the values are equal.
bool may_differ(ComparedKey& key, const redis::Value& reply) {
    constexpr size_t footer = redis::DumpPayload::footer_size;
    ValueSummary live{size_in_reply(reply), {}};
    if (key.dumped_bytes && !reply.is_error() && reply.text.size() > footer) {
        const auto type = static_cast<uint8_t>(reply.text.front());
        const std::string_view value = std::string_view(reply.text).substr(1, reply.text.size() - 1 - footer);
        if (type == key.type && value == key.value) return false;
        live = summarize_value(type, value);
    }
    const ValueSummary backup = summarize_value(key.type, key.value);
    KeyConflict& conflict = key.conflict;
    conflict.backup = {std::string(value_type_name(key.type)), backup.length};
    conflict.live.length = live.length;
    const bool has_types = !conflict.live.type.empty() && conflict.backup.type != "other";
    const bool has_digests = backup.digest && live.digest;
    conflict.is_certain = (has_types && conflict.live.type != conflict.backup.type) ||
                          (backup.length && live.length && backup.length != live.length) ||
                          (has_digests && backup.digest != live.digest);
    return conflict.is_certain || !has_digests;
}

class ConflictFinder final : public redis::RdbVisitor {
  public:
    ConflictFinder(Context& context, const fleet::Node& master, const RestoreFile& file, const KeyPlaces& places,
                   const std::string& prefix)
        : context_(context),
          file_(file),
          places_(places),
          pipeline_(context.pipeline(master, {Deadline::never(), Millis(60'000)})),
          lists_all_(context.messages().settings().verbosity == output::Verbosity::verbose) {
        found_.prefix = prefix;
    }

    Result<KeyConflicts> run() {
        const auto show = [&](uint64_t) {
            context_.messages().progress(fmt::format("comparing key {} of {}", place_, file_.facts.keys()));
            // The lock renews itself in the loop, which does not run while keys are skipped.
            (void)context_.loop().pause(Deadline::after(Millis(0)));
        };
        TRY(visit_keys(file_, *this, show));
        TRY(compare_batch());
        keep_largest();
        return std::move(found_);
    }

    Result<void> key(const redis::RdbKey& key) override {
        const uint64_t place = place_++;
        is_wanted_ = places_.contains(place) && file_.selection.has(key) && !has_expired(key);
        if (!is_wanted_) return {};
        if (key.database != selected_) TRY(select(key.database));
        ComparedKey& next = batch_.emplace_back();
        next.conflict.name = key.name;
        next.conflict.database = key.database;
        next.conflict.memory = key_memory(key);
        next.place = place;
        next.type = key.type;
        if (file_.large.contains(place)) next.value.reserve(file_.large.at(place).cost.whole.bytes);
        return {};
    }
    Result<void> value(std::string_view bytes) override {
        if (is_wanted_) batch_.back().value += bytes;
        return {};
    }
    void value_size(const redis::RdbValueSize& size) override {
        if (!is_wanted_) return;
        ComparedKey& key = batch_.back();
        key.conflict.memory += estimate_memory(key.type, size);
        batch_bytes_ += key.conflict.name.size() + key.value.size();
    }
    Result<void> value_ends() override {
        const bool is_full = batch_.size() >= compared_batch_keys || batch_bytes_ >= most_compared_bytes;
        return is_full ? compare_batch() : Result<void>{};
    }
    Result<void> function(std::string_view /*code*/) override { return {}; }

  private:
    Result<std::vector<redis::Value>> ask(const std::string& requests, size_t count) {
        return pipeline_->put(requests).and_then([&] { return pipeline_->take(count); });
    }

    Result<void> select(uint64_t database) {
        TRY(compare_batch());
        selected_ = database;
        TRY_ASSIGN(const auto replies, ask(redis::encode({"SELECT", std::to_string(database)}), 1));
        if (replies.front().is_error()) return fail(redis::reply_error(replies.front(), "SELECT"));
        return {};
    }

    Result<void> compare_batch() {
        if (batch_.empty()) return {};
        TRY(read_types_and_sizes());
        for (std::span<ComparedKey> rest = batch_; !rest.empty();) {
            size_t count = 0;
            for (uint64_t bytes = 0; count < rest.size() && bytes < most_compared_bytes; count++)
                bytes += rest[count].dumped_bytes.value_or(0);
            TRY(compare_values(rest.first(count)));
            rest = rest.subspan(count);
        }
        batch_.clear();
        batch_bytes_ = 0;
        if (!lists_all_) keep_largest();
        return {};
    }

    Result<void> read_types_and_sizes() {
        std::string requests;
        for (const ComparedKey& key : batch_) {
            const std::string name = found_.prefix + key.conflict.name;
            redis::append_request(requests, {"TYPE", name});
            redis::append_request(requests, {"MEMORY", "USAGE", name});
        }
        TRY_ASSIGN(const auto replies, ask(requests, 2 * batch_.size()));
        for (size_t i = 0; i < batch_.size(); i++) {
            ComparedKey& key = batch_[i];
            if (!replies[2 * i].is_error()) key.conflict.live.type = replies[2 * i].text;
            const std::optional<uint64_t> memory = size_in_reply(replies[2 * i + 1]);
            if (memory && std::max(*memory, key.conflict.memory) <= most_compared_bytes) key.dumped_bytes = memory;
        }
        return {};
    }

    Result<void> compare_values(std::span<ComparedKey> keys) {
        std::string requests;
        for (const ComparedKey& key : keys) {
            const std::string_view command = key.dumped_bytes ? "DUMP" : length_command_for(key.conflict.live.type);
            redis::append_request(requests, {command, found_.prefix + key.conflict.name});
        }
        TRY_ASSIGN(const auto replies, ask(requests, keys.size()));
        for (size_t i = 0; i < keys.size(); i++) {
            if (!may_differ(keys[i], replies[i])) continue;
            found_.count++;
            found_.memory += keys[i].conflict.memory;
            found_.places.insert(keys[i].place);
            found_.largest.push_back(std::move(keys[i].conflict));
        }
        return {};
    }

    void keep_largest() {
        std::ranges::sort(found_.largest, std::greater(), &KeyConflict::memory);
        if (!lists_all_ && found_.largest.size() > most_listed_conflicts) found_.largest.resize(most_listed_conflicts);
    }

    Context& context_;
    const RestoreFile& file_;
    const KeyPlaces& places_;
    const std::unique_ptr<fleet::Pipeline> pipeline_;
    const bool lists_all_;
    std::vector<ComparedKey> batch_;  // all of one database
    uint64_t batch_bytes_ = 0, place_ = 0, selected_ = 0;
    bool is_wanted_ = false;
    KeyConflicts found_;
};

}  // namespace

Result<KeyConflicts> find_conflicts(Context& context, const fleet::Node& master, const RestoreFile& file,
                                    const KeyPlaces& places, const std::string& prefix) {
    if (places.empty()) return KeyConflicts{};
    return ConflictFinder(context, master, file, places, prefix).run();
}

}  // namespace redisctl
