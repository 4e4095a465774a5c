#include "changes/lock/host_lock.h"

#include "base/fd.h"
#include "base/interrupt.h"
#include "base/text.h"
#include "redis/codec.h"

#include <fmt/core.h>
#include <sys/file.h>

#include <algorithm>
#include <array>
#include <deque>
#include <filesystem>
#include <limits>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace redisctl::changes {

namespace {

constexpr std::string_view lock_connection_prefix = "redisctl:lock:";
constexpr Millis lock_reply_poll{20}, lock_reconnect_delay{500}, lock_retry_delay{50};

// CLIENT SETNAME accepts only printable ASCII without spaces.
std::string lock_connection_name(std::string holder) {
    std::ranges::replace_if(
        holder, [](char c) { return c < '!' || c > '~'; }, '_');
    return std::string(lock_connection_prefix) + holder;
}

Fd open_lock_file(const Environment& environment, std::string instance) {
    const std::string directory = state_directory(environment) + "/locks";
    std::error_code failed;
    std::filesystem::create_directories(directory, failed);
    std::ranges::replace(instance, '/', '_');
    return Fd(::open((directory + "/" + instance).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
}

std::string holder_in_file(const Fd& file) {
    std::array<char, 512> text{};
    const ssize_t size = ::pread(file.get(), text.data(), text.size(), 0);
    return {text.data(), static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

// The lock's connection to one node.
class LockConnection {
  public:
    LockConnection(fleet::Node node, const HostLockRequest& request) : node_(std::move(node)), request_(request) {}

    // Connects first if necessary. Never waits.
    void send(std::vector<redis::Request> requests) {
        if (!pipeline_) {
            pipeline_ = request_.connect(node_);
            requests.insert(requests.begin(), {"CLIENT", "SETNAME", lock_connection_name(request_.holder)});
        }
        is_write_ = requests.back().front() == "SET";
        for (const redis::Request& request : requests) (void)pipeline_->put(redis::encode(request));
        awaited_ += requests.size();
        replies_.clear();
        sent_at_ = SteadyClock::now();
    }

    // Takes the replies that have arrived. True while some are missing.
    bool poll() {
        if (!pipeline_) return false;
        for (const redis::Value& reply : pipeline_->take().value_or(std::vector<redis::Value>())) {
            replies_.push_back(reply);
            awaited_ -= std::min<size_t>(awaited_, 1);
        }
        if (!pipeline_->put({}) || (awaited_ > 0 && SteadyClock::now() - sent_at_ > lock_renewal_period)) close();
        return awaited_ > 0;
    }

    // The replies to the last `count` requests, once; empty if any is missing.
    std::vector<redis::Value> take(size_t count) {
        if (awaited_ > 0 || replies_.size() < count) return {};
        replies_.erase(replies_.begin(), replies_.end() - static_cast<std::ptrdiff_t>(count));
        return std::exchange(replies_, {});
    }

    void close() {
        pipeline_.reset();
        if (std::exchange(awaited_, 0) > 0) replies_.clear();
    }

    bool is_open() const { return pipeline_ != nullptr; }
    bool is_waiting() const { return awaited_ > 0; }
    bool is_writing() const { return is_waiting() && is_write_; }
    TimePoint sent_at() const { return sent_at_; }

    bool has_key = false;  // the node is the master that the key is renewed on

  private:
    const fleet::Node node_;
    const HostLockRequest& request_;
    std::unique_ptr<fleet::Pipeline> pipeline_;
    std::vector<redis::Value> replies_;
    size_t awaited_ = 0;
    bool is_write_ = false;
    TimePoint sent_at_{};
};

// What the key holds on a master; nullopt on a replica. The text of an error, such as LOADING, names no holder.
std::optional<std::string> key_on_master(const redis::Value& role, const redis::Value& key) {
    if (role.elements.empty() || role.elements.front().text != "master") return std::nullopt;
    return key.is_error() ? std::string() : key.text;
}

class HostLock final : public Lock, private net::Task {
  public:
    HostLock(net::Loop& loop, HostLockRequest request, Takeover takeover)
        : loop_(loop), request_(std::move(request)), takeover_(std::move(takeover)) {
        for (const fleet::Node& node : request_.nodes) connections_.emplace_back(node, request_);
    }

    ~HostLock() override {
        loop_.remove(*this);
        const interrupt::Patience uninterruptible(std::numeric_limits<int>::max());
        if (acquired_) release();
        // Unlinking the file would let two processes lock two files of one name.
        if (file_) (void)!::ftruncate(file_.get(), 0);
    }

    Result<void> acquire(const Environment& environment) {
        TRY(lock_file(environment));
        // Each side opens its connections before it looks for the other's, so at least one sees the other. Of two that
        // start together, the one with the lower name waits for the other to give up.
        for (const Deadline end = Deadline::after(request_.timeout);;) {
            TRY_ASSIGN(const std::optional<Rival> rival, find_rival());
            if (!rival) break;
            if (!rival->is_starting || rival->holder < request_.holder || end.passed())
                return fail(held_error(rival->holder));
            TRY(loop_.pause(Deadline::after(lock_retry_delay)));
        }
        acquired_ = true;
        renewed_ = confirmed_ = SteadyClock::now();
        TRY(set_key());
        loop_.add(*this);
        return {};
    }

    Result<void> check() override {
        const TimePoint asked = SteadyClock::now();
        if (!lost_ && asked - confirmed_ > lock_confirmed_for) {
            wanted_since_ = confirmed_ = asked;
            // A renewal follows a read of the key, and the change's own write pause may hold it back.
            const auto is_unconfirmed = [&](const LockConnection& one) {
                return one.has_key && one.is_open() && !one.is_writing() && (one.is_waiting() || one.sent_at() < asked);
            };
            const auto answered = [&] {
                advance();
                return lost_ || (renewed_ >= asked && std::ranges::none_of(connections_, is_unconfirmed));
            };
            (void)loop_.run(answered, Deadline::after(request_.timeout));
        }
        return lost_ ? fail(*lost_) : Result<void>{};
    }

    void note(const std::string&) override {}

  private:
    struct Rival {
        std::string holder;
        bool is_starting = false;
    };

    Error held_error(const std::string& holder) const {
        return lock_held(request_.instance, fmt::format("{} holds the lock", printable(holder)));
    }

    bool is_ours(const std::string& holder) const {
        return operation_of_holder(holder) == operation_of_holder(request_.holder);
    }

    bool is_rival(const std::string& holder) const {
        return !holder.empty() && !is_ours(holder) && holder != last_on_machine_ && !takeover_.has_ended(holder);
    }

    // Without a writable state directory the other two parts still work.
    Result<void> lock_file(const Environment& environment) {
        Fd file = open_lock_file(environment, request_.instance);
        if (!file) return {};
        const bool locked = ::flock(file.get(), LOCK_EX | LOCK_NB) == 0;
        last_on_machine_ = holder_in_file(file);
        if (!locked) return fail(held_error(last_on_machine_.empty() ? "a process on this machine" : last_on_machine_));
        file_ = std::move(file);
        if (::ftruncate(file_.get(), 0) == 0)
            (void)!::pwrite(file_.get(), request_.holder.data(), request_.holder.size(), 0);
        return {};
    }

    Result<void> await_replies() {
        const auto answered = [&] { return std::ranges::count_if(connections_, &LockConnection::poll) == 0; };
        Result<void> waited = loop_.run(answered, Deadline::after(request_.timeout));
        for (LockConnection& connection : connections_)
            if (connection.is_waiting()) connection.close();
        return !waited && waited.error().code == ErrorCode::interrupted ? waited : Result<void>{};
    }

    Result<std::optional<Rival>> find_rival() {
        for (LockConnection& connection : connections_)
            connection.send({{"ROLE"}, {"GET", lock_key}, {"CLIENT", "LIST", "TYPE", "normal"}});
        TRY(await_replies());
        std::optional<Rival> rival;
        bool key_is_placed = !request_.with_key;
        for (LockConnection& connection : connections_) {
            const std::vector<redis::Value> replies = connection.take(3);
            connection.has_key = false;
            if (replies.empty()) continue;
            const auto key = key_on_master(replies[0], replies[1]);
            connection.has_key = key && !std::exchange(key_is_placed, true);
            if (key && is_rival(*key)) return Rival{*key};
            if (key && !key->empty()) replaced_ = *key;
            const auto clients = redis::read_client_list(replies[2]).value_or(std::vector<redis::ConnectedClient>());
            for (const redis::ConnectedClient& client : clients)
                if (const auto holder = lock_holder_of(client); holder && is_rival(*holder))
                    rival = Rival{*holder, client.age_seconds.value_or(0) <= 1};
        }
        return rival;
    }

    redis::Request set_request() const {
        return {"SET", lock_key, request_.holder, "PX", std::to_string(lock_lifetime.count())};
    }

    // A master that refuses or pauses writes does not stop the change: the connections hold the lock.
    Result<void> set_key() {
        const auto master = std::ranges::find_if(connections_, &LockConnection::has_key);
        if (master == connections_.end()) return {};
        redis::Request set = set_request();
        if (replaced_.empty()) set.emplace_back("NX");
        master->send({std::move(set), {"GET", lock_key}});
        TRY(await_replies());
        const std::vector<redis::Value> replies = master->take(1);
        if (!replies.empty() && !replies[0].is_error() && is_rival(replies[0].text))
            return fail(held_error(replies[0].text));
        return {};
    }

    void release() {
        for (LockConnection& connection : connections_) {
            if (connection.poll()) connection.close();
            connection.send({{"ROLE"}, {"GET", lock_key}});
        }
        (void)await_replies();
        for (LockConnection& connection : connections_) {
            const std::vector<redis::Value> replies = connection.take(2);
            if (replies.empty()) continue;
            // Through a tunnel the server notices the closed connection late, and the next change may start at once.
            std::vector<redis::Request> requests{{"CLIENT", "SETNAME", "redisctl:unlocked"}};
            const std::string key = key_on_master(replies[0], replies[1]).value_or("");
            if (!key.empty() && (key == replaced_ || is_ours(key))) requests.push_back({"DEL", lock_key});
            connection.send(std::move(requests));
        }
        (void)await_replies();
    }

    void renew(LockConnection& connection, TimePoint now) {
        if (connection.poll()) return;
        if (const std::vector<redis::Value> replies = connection.take(2); !replies.empty()) {
            renewed_ = std::max(renewed_, connection.sent_at());
            const std::optional<std::string> key = key_on_master(replies[0], replies[1]);
            if (key && connection.has_key && !key->empty() && *key != replaced_ && !is_ours(*key))
                lost_ = lock_lost(request_.instance, fmt::format("it is held by {}", printable(*key)));
            // A switch takes the key to the new master; FLUSHALL deletes it.
            connection.has_key = key && (connection.has_key || is_ours(*key));
            if (connection.has_key && !lost_ && now - key_set_ >= lock_renewal_period / 2) {
                key_set_ = now;
                return connection.send({set_request()});
            }
        }
        const Millis period = connection.is_open() ? lock_renewal_period : lock_reconnect_delay;
        if (now - connection.sent_at() >= period || connection.sent_at() < wanted_since_)
            connection.send({{"ROLE"}, {"GET", lock_key}});
    }

    void advance() override {
        const TimePoint now = SteadyClock::now();
        // Another change may have run and ended since, and nothing would show it.
        if (!lost_ && now - renewed_ > lock_lifetime)
            lost_ = lock_lost(request_.instance,
                              fmt::format("it could not be renewed for {} s", lock_lifetime.count() / 1000));
        for (LockConnection& connection : connections_)
            if (lost_)
                connection.close();
            else
                renew(connection, now);
        const bool waits = std::ranges::any_of(connections_, &LockConnection::is_waiting);
        next_ = lost_ ? Deadline::never() : Deadline::after(waits ? lock_reply_poll : lock_reconnect_delay);
    }
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return next_; }

    net::Loop& loop_;
    const HostLockRequest request_;
    const Takeover takeover_;
    std::deque<LockConnection> connections_;
    Fd file_;
    std::string last_on_machine_;  // it has ended, because the file could be locked
    std::string replaced_;         // an ended holder whose key was found; a fence may have kept it there
    bool acquired_ = false;
    TimePoint renewed_{}, confirmed_{}, wanted_since_{}, key_set_ = SteadyClock::now();
    Deadline next_ = Deadline::never();
    std::optional<Error> lost_;
};

}  // namespace

std::optional<std::string> lock_holder_of(const redis::ConnectedClient& client) {
    if (!client.name.starts_with(lock_connection_prefix)) return std::nullopt;
    if (Millis(1000 * client.idle_seconds.value_or(0)) >= lock_lifetime) return std::nullopt;
    return client.name.substr(lock_connection_prefix.size());
}

Result<std::unique_ptr<Lock>> acquire_host_lock(net::Loop& loop, const Environment& environment,
                                                HostLockRequest request, const Takeover& takeover) {
    auto lock = std::make_unique<HostLock>(loop, std::move(request), takeover);
    TRY(lock->acquire(environment));
    return std::unique_ptr<Lock>(std::move(lock));
}

}  // namespace redisctl::changes
