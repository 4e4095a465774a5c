#include "restore/replay_sender.h"

#include "base/reasons.h"
#include "base/text.h"
#include "redis/node_view.h"
#include "redis/rdb_types.h"
#include "redis/reply_error.h"
#include "redis/request_text.h"
#include "runner/wait.h"
#include "session/staging_keys.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <utility>

namespace redisctl {

namespace {

constexpr size_t most_refusals = 20, longest_reported_name = 200;
constexpr uint64_t pace_every_bytes = 8u << 20;
constexpr Millis settled_in{2'000}, no_answer_for{500};

// What the server says of this one key or library, and not of all that would follow.
bool is_about_itself(const redis::Value& reply) {
    for (const std::string_view says : {"Bad data format", "payload version or checksum", "Error compiling function",
                                        "Error registering functions", "already exists"})
        if (reply.text.find(says) != std::string::npos) return true;
    return false;
}

}  // namespace

ReplaySender::ReplaySender(Context& context, std::unique_ptr<fleet::Pipeline> pipeline, const ReplayTask& task,
                           Replayed& replayed)
    : context_(context),
      task_(task),
      replayed_(replayed),
      window_(std::move(pipeline), std::bind_front(&ReplaySender::take_replies, this)),
      staging_(staging_key(replayed.reconnected)) {}

Result<void> ReplaySender::key(const redis::RdbKey& key) {
    const uint64_t place = place_in_file_++;
    route_ = Route::dropped;
    if (++seen_ <= replayed_.place) return {};
    if (task_.only != nullptr && !task_.only->contains(place)) return leave_out(&LeftOut::unselected);
    if (!task_.file->selection.has(key)) return leave_out(&LeftOut::unselected);
    if (has_expired(key, task_.target->clock_ahead_ms)) return leave_out(&LeftOut::expired);
    if (task_.only == nullptr && task_.target->overlap.existing_large.contains(place)) {
        replayed_.existing_places.insert(place);
        return leave_out(&LeftOut::existing);
    }
    key_ = key;
    key_.is_blessed = key.is_blessed && task_.target->why_no_blessing.empty();
    if (!task_.prefix.empty()) key_.name.insert(0, task_.prefix);
    if (selected_ != key.database) {
        selected_ = key.database;
        redis::append_request(window_.out(), {"SELECT", std::to_string(key.database)});
        TRY(end_preparation("SELECT"));
    }
    return begin_value(place);
}

Result<void> ReplaySender::begin_value(uint64_t place) {
    const auto large = task_.file->large.find(place);
    const bool is_large = large != task_.file->large.end();
    const bool can_split = is_large && large->second.cost.piece;
    // BLESS after a plain RESTORE would also change a key that exists and is kept.
    is_staged_ =
        task_.target->stages && (can_split || key_.is_blessed || task_.target->overlap.replaced.contains(place));
    if (is_staged_) {
        redis::append_request(window_.out(), {"UNLINK", staging_});
        TRY(end_preparation("UNLINK"));
    }
    const std::map<uint8_t, uint8_t>& converted = task_.target->payloads.converted;
    if (is_staged_ && can_split) {
        const uint64_t largest_element = large->second.cost.piece->bytes;
        TRY(make_room(largest_element, largest_element));
        route_ = Route::split;
        piece_begin_ = window_.written_bytes();
        pieces_.emplace(window_, std::bind_front(&ReplaySender::end_piece, this), staging_, key_.type,
                        master_clock_ms());
    } else if (const auto to = converted.find(key_.type); to != converted.end()) {
        begin_conversion(to->second, is_large ? large->second.cost.whole.bytes : 0);
    } else if (is_large) {
        TRY(make_room(large->second.memory, large->second.cost.whole.bytes));
        route_ = Route::streamed;
        to_come_ = large->second.cost.whole.bytes;
        begin_restore(to_come_);
    } else {
        route_ = Route::held;
        held_.clear();
    }
    return {};
}

// A converted value is held, because RESTORE begins with its length. `bytes`: its length in the file, if it is large.
void ReplaySender::begin_conversion(uint8_t to, uint64_t bytes) {
    const uint8_t from = std::exchange(key_.type, to);
    if (to != redis::rdb_type::stream) {
        route_ = Route::converted_hash;
        hash_.emplace(from, to, master_clock_ms());
        return;
    }
    route_ = Route::converted_stream;
    stream_.emplace(from);
    held_.clear();
    held_.reserve(bytes);
}

Error ReplaySender::changed() const {
    return {ErrorCode::io, fmt::format("{} was changed during the restore", printable(task_.file->path)), {}, {}, {}};
}

Result<void> ReplaySender::value(std::string_view bytes) {
    if (route_ == Route::split) return pieces_->feed(bytes);
    if (route_ == Route::converted_hash) return hash_->feed(bytes);
    if (route_ == Route::converted_stream) stream_->feed(bytes);
    if (route_ == Route::held || route_ == Route::converted_stream) held_ += bytes;
    if (route_ != Route::streamed) return {};
    // More than was announced would be taken for commands.
    if (bytes.size() > to_come_) return fail(changed());
    to_come_ -= bytes.size();
    payload_->add(bytes);
    return window_.write(bytes);
}

void ReplaySender::value_size(const redis::RdbValueSize& size) {
    if (route_ != Route::dropped) value_memory_ = key_memory(key_) + estimate_memory(key_.type, size);
}

Result<void> ReplaySender::value_ends() {
    if (route_ == Route::dropped) return {};
    if (route_ == Route::split) {
        TRY_ASSIGN(const StagedLength length, pieces_->finish());
        pieces_.reset();
        return publish(length);
    }
    if (route_ == Route::held) return restore_held();
    if (route_ == Route::converted_stream) return restore_converted_stream();
    if (route_ == Route::converted_hash) return restore_converted_hash();
    if (to_come_ > 0) return fail(changed());
    return end_restore();
}

Result<void> ReplaySender::restore_held(std::string_view tail) {
    TRY(make_room(value_memory_, held_.size() + tail.size()));
    begin_restore(held_.size() + tail.size());
    payload_->add(held_);
    TRY(window_.write(held_));
    if (!tail.empty()) {
        payload_->add(tail);
        TRY(window_.write(tail));
    }
    if (held_.size() > held_at_most) std::string().swap(held_);
    return end_restore();
}

Result<void> ReplaySender::restore_converted_stream() {
    TRY_ASSIGN(const redis::StreamTail tail, stream_->finish(master_clock_ms()));
    held_.resize(stream_->unchanged_bytes());
    stream_.reset();
    return restore_held(tail.bytes);
}

Result<void> ReplaySender::restore_converted_hash() {
    TRY_ASSIGN(held_, hash_->finish());
    hash_.reset();
    return held_.empty() ? leave_out(&LeftOut::expired) : restore_held();
}

// `length`: of the value, after its type.
void ReplaySender::begin_restore(uint64_t length) {
    const bool expires = key_.expires_at_ms && !is_staged_;
    size_t words = 5;
    if (task_.replaces) words++;
    if (key_.idle_seconds || key_.frequency) words += 2;
    std::string& out = window_.out();
    redis::append_header(out, '*', words);
    redis::append_word(out, "RESTORE");
    redis::append_word(out, is_staged_ ? staging_ : key_.name);
    redis::append_word(out, expires ? std::to_string(*key_.expires_at_ms) : "0");
    redis::append_header(out, '$', 1 + length + redis::DumpPayload::footer_size);
    const uint8_t type = key_.unknown_type.value_or(key_.type);
    out += static_cast<char>(type);
    payload_.emplace(type);
}

Result<void> ReplaySender::end_restore() {
    std::string& out = window_.out();
    out.append(payload_->footer(task_.target->payloads.format)).append("\r\n");
    if (task_.replaces) redis::append_word(out, "REPLACE");
    redis::append_word(out, "ABSTTL");
    if (key_.idle_seconds) {
        redis::append_word(out, "IDLETIME");
        redis::append_word(out, std::to_string(*key_.idle_seconds));
    } else if (key_.frequency) {
        redis::append_word(out, "FREQ");
        redis::append_word(out, std::to_string(*key_.frequency));
    }
    if (!is_staged_) return end_request(Pending::What::key, key_.name);
    TRY(end_preparation("RESTORE"));
    return publish({});
}

Result<void> ReplaySender::publish(const StagedLength& length) {
    if (has_expired(key_, task_.target->clock_ahead_ms)) {
        redis::append_request(window_.out(), {"UNLINK", staging_});
        TRY(end_preparation("UNLINK"));
        return leave_out(&LeftOut::expired);
    }
    append_publish(window_.out(), staging_, key_, length, task_.replaces);
    return end_request(Pending::What::publish, key_.name);
}

Result<void> ReplaySender::function(std::string_view code) {
    if (++seen_ <= replayed_.place) return {};
    if (task_.file->selected_functions() == 0 || !task_.prefix.empty()) return leave_out(&LeftOut::functions);
    if (task_.replaces)
        redis::append_request(window_.out(), {"FUNCTION", "LOAD", "REPLACE", code});
    else
        redis::append_request(window_.out(), {"FUNCTION", "LOAD", code});
    TRY(end_request(Pending::What::function, trim(code.substr(0, code.find('\n')))));
    return finish();
}

Result<void> ReplaySender::end_request(Pending::What what, std::string_view name) {
    pending_.push_back({what, key_.database, std::string(name.substr(0, longest_reported_name)), place_in_file_ - 1});
    TRY(window_.end_request());
    return window_.sent_bytes() - paced_at_ < pace_every_bytes ? Result<void>{} : keep_pace();
}

Result<void> ReplaySender::end_preparation(std::string_view command) {
    return end_request(Pending::What::preparation, command);
}

// Short elements take several times their size in a server.
Result<void> ReplaySender::end_piece(std::string_view command) {
    constexpr uint64_t growth = 4, largest_usual_piece = 256u << 10;
    const uint64_t bytes = window_.written_bytes() - piece_begin_;
    TRY(end_preparation(command));
    TRY(make_room(bytes + (growth - 1) * std::min(bytes, largest_usual_piece), 0));
    piece_begin_ = window_.written_bytes();
    return {};
}

Result<void> ReplaySender::leave_out(uint32_t LeftOut::*reason) {
    LeftOut now;
    LeftOut& left_out = pending_.empty() ? now : pending_.back().after;
    ++(left_out.*reason);
    count(now);
    return {};
}

void ReplaySender::count(const LeftOut& left_out) {
    replayed_.expired += left_out.expired;
    replayed_.unselected += left_out.unselected;
    replayed_.existing += left_out.existing;
    replayed_.place += uint64_t{left_out.expired} + left_out.unselected + left_out.existing + left_out.functions;
}

void ReplaySender::count_existing(const Pending& pending) {
    replayed_.existing++;
    replayed_.existing_places.insert(pending.place);
}

void ReplaySender::settle() {
    Deadline silent = Deadline::after(no_answer_for);
    (void)changes::wait_until(context_, {"replies are missing", settled_in}, [&]() -> Result<std::string> {
        const uint64_t before = window_.unanswered();
        TRY(window_.receive(0));
        if (window_.unanswered() < before) silent = Deadline::after(no_answer_for);
        return window_.unanswered() == 0 || silent.passed() ? "" : "waiting for the last replies";
    });
}

Result<void> ReplaySender::take_replies(const std::vector<redis::Value>& replies) {
    for (const redis::Value& reply : replies) {
        TRY(take_reply(pending_.front(), reply));
        count(pending_.front().after);
        pending_.pop_front();
    }
    if (task_.acknowledged) task_.acknowledged();
    return {};
}

Result<void> ReplaySender::take_reply(const Pending& pending, const redis::Value& reply) {
    using What = Pending::What;
    if (pending.what == What::info) {
        awaits_info_ = false;
        const redis::InfoFields info = redis::parse_info(reply.text);
        must_wait_ = pace_.must_wait(info, SteadyClock::now());
        if (reply.is_error()) return {};
        task_.memory->update(0, info);
        if (task_.evictions != nullptr) task_.evictions->update(info);
        return {};
    }
    if (reply.is_error())
        TRY(take_error(pending, reply));
    else if (pending.what == What::publish)
        TRY(take_published(pending, static_cast<Published>(reply.integer)));
    else if (pending.what == What::key)
        replayed_.restored[pending.database]++;
    else if (pending.what == What::function)
        replayed_.functions++;
    if (pending.what != What::preparation) replayed_.place++;
    return {};
}

Result<void> ReplaySender::take_published(const Pending& pending, Published published) {
    if (published == Published::restored)
        replayed_.restored[pending.database]++;
    else if (published == Published::exists)
        count_existing(pending);
    else if (published == Published::expired)
        replayed_.expired++;
    else
        return fail(Error{ErrorCode::conflict, key_text(pending.name, pending.database) + " was not restored",
                          "its temporary key was evicted or deleted while it was written", "", reasons::keys_missing});
    return {};
}

Result<void> ReplaySender::take_error(const Pending& pending, const redis::Value& reply) {
    using What = Pending::What;
    if (!task_.replaces && reply.text.find("already exists") != std::string::npos) {
        if (pending.what == What::key) count_existing(pending);
        return {};
    }
    std::string_view command = "RESTORE";
    if (pending.what == What::preparation) command = pending.name;
    if (pending.what == What::publish) command = "EVAL";
    if (pending.what == What::function) command = "FUNCTION";
    Error error = redis::reply_error(reply, command);
    if (pending.what == What::preparation || !is_about_itself(reply)) {
        error.message = fmt::format("{}: {}", task_.master->name, error.message);
        return fail(std::move(error));
    }
    replayed_.refused++;
    const std::string name = pending.what == What::function ? "library " + printable(pending.name)
                                                            : key_text(pending.name, pending.database);
    if (replayed_.refusals.size() < most_refusals) replayed_.refusals.push_back(name + ": " + error.cause);
    return {};
}

Result<void> ReplaySender::ask_info() {
    redis::append_request(window_.out(), {"INFO"});
    pending_.push_back({Pending::What::info});
    awaits_info_ = true;
    return window_.end_request();
}

// All replies are taken before it stops, so that a resumed restore sends no key twice.
Result<void> ReplaySender::make_room(uint64_t memory, uint64_t payload) {
    const changes::MemoryNeed next{static_cast<int64_t>(memory), static_cast<int64_t>(payload)};
    const auto has_evicted = [&] { return task_.evictions != nullptr && task_.evictions->evicted() > 0; };
    if (!task_.memory->is_due_before(next) && !has_evicted()) return {};
    TRY(ask_info());
    TRY(finish());
    if (has_evicted()) return fail(eviction_error(task_.master->name, task_.evictions->evicted()));
    return task_.memory->await_room(next);
}

// A reply is only awaited when the next request is due, so that the master always has something to do.
Result<void> ReplaySender::keep_pace() {
    paced_at_ = window_.sent_bytes();
    while (awaits_info_) TRY(window_.receive(1));
    if (must_wait_) {
        const TimePoint begin = SteadyClock::now();
        const auto poll_replicas = [&]() -> Result<std::string> {
            TRY(ask_info());
            TRY(finish());
            return must_wait_ ? "waiting for a replica that is far behind" : "";
        };
        TRY(changes::wait_until(context_, {"a replica is behind", std::chrono::hours(24)}, poll_replicas));
        replayed_.held_back_ms += static_cast<uint64_t>((SteadyClock::now() - begin) / Millis(1));
    }
    if (task_.keep_going) TRY(task_.keep_going());
    return ask_info();
}

}  // namespace redisctl
