#include "changes/lock/lease_lock.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"
#include "changes/lock/lease_sightings.h"
#include "kube/request.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <utility>

namespace redisctl::changes {

namespace {

constexpr Millis lease_request_timeout{2'000};
constexpr Millis lease_release_timeout{3'000};
constexpr Millis lease_poll_interval{1'000};
constexpr size_t max_object_name = 253;
constexpr int max_conflicts = 5;
// "HOLDER USER". An older version takes the Lease and leaves the annotation, so the value names its holder.
constexpr const char* lease_user_annotation = "redisctl.io/user";

std::string recorded_user(const kube::Lease& lease) {
    const auto found = lease.meta.annotations.find(lease_user_annotation);
    if (found == lease.meta.annotations.end() || !found->second.starts_with(lease.holder + " ")) return {};
    return found->second.substr(lease.holder.size() + 1);
}

Deadline lease_request_deadline() {
    return Deadline::after(lease_request_timeout);
}

std::string note_of(const kube::Lease& lease, const LeaseTerms& terms) {
    const auto found = lease.meta.annotations.find(terms.note_annotation);
    return found == lease.meta.annotations.end() ? std::string() : found->second;
}

// The write may or may not have happened; only reading the Lease shows which.
bool must_reread(const Error& error) {
    return error.code == ErrorCode::conflict || error.reason == reasons::uncertain;
}

Result<std::optional<kube::Lease>> find_lease(kube::Client& client, const std::string& ns, const std::string& name,
                                              Deadline deadline) {
    auto reading = kube::read_lease(client, ns, name, deadline);
    Result<kube::Lease> lease = kube::await(client, reading, Deadline::never());
    if (lease) return std::optional(std::move(*lease));
    if (lease.error().code == ErrorCode::not_found) return std::nullopt;
    return fail(std::move(lease).error());
}

Millis duration_of(const kube::Lease& lease) {
    return lease.duration_seconds > 0 ? Millis(1000 * lease.duration_seconds) : lock_lifetime;
}

Error lease_held_error(const std::string& instance, const kube::Lease& lease) {
    const std::string user = recorded_user(lease);
    const std::string holder = user.empty() ? lease.holder : fmt::format("{} ({})", user, lease.holder);
    return lock_held(instance,
                     fmt::format("{} has held the lock since {} (last renewed at {})", printable(holder),
                                 printable(lease.acquired), printable(lease.renewed)),
                     duration_of(lease));
}

}  // namespace

std::string LeaseLock::lease_name(const std::string& instance) {
    std::string name = "redisctl-";
    for (const char c : lower(instance)) name += (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ? c : '-';
    name.resize(std::min(name.size(), max_object_name));
    return name.substr(0, name.find_last_not_of('-') + 1);
}

bool LeaseLock::may_have_expired(const kube::Lease& lease) {
    constexpr Millis rounding{2'000};
    const std::optional<int64_t> renewed = parse_rfc3339(lease.renewed), now = parse_rfc3339(rfc3339_now());
    if (!renewed || !now) return true;
    const Millis age(1000 * (*now - *renewed));
    return age > duration_of(lease) || age < -rounding;
}

std::string LeaseLock::live_holder(const kube::Lease& lease) {
    const LeaseSighting seen = record_sighting(lease);
    const bool has_expired = SteadyClock::now() - seen.unchanged_since >= duration_of(lease);
    return has_expired || (!seen.is_renewal && may_have_expired(lease)) ? std::string() : lease.holder;
}

std::string LeaseLock::author_of(const kube::Lease& lease) {
    const std::string user = recorded_user(lease);
    return user.empty() ? author_of_holder(lease.holder) : user;
}

LockHolder LeaseLock::holder_of(const kube::Lease& lease, const LeaseTerms& terms) {
    return {live_holder(lease), note_of(lease, terms)};
}

Result<LockHolder> LeaseLock::peek(kube::Client& client, const std::string& ns, const std::string& instance,
                                   Deadline deadline, const LeaseTerms& terms) {
    TRY_ASSIGN(const std::optional<kube::Lease> lease, find_lease(client, ns, lease_name(instance), deadline));
    return lease ? holder_of(*lease, terms) : LockHolder{};
}

Result<std::optional<kube::Lease>> LeaseLock::read_confirmed(kube::Client& client, const std::string& ns,
                                                             const std::string& instance, Deadline deadline,
                                                             const LeaseTerms& terms) {
    constexpr Millis interval{250};
    for (const Deadline end = Deadline::after(terms.renewal_period + lease_poll_interval);;) {
        TRY_ASSIGN(std::optional<kube::Lease> lease, find_lease(client, ns, lease_name(instance), deadline));
        if (!lease || live_holder(*lease) == lease->holder || end.passed()) return lease;
        TRY(client.loop().pause(Deadline::after(interval)));
    }
}

Result<std::unique_ptr<LeaseLock>> LeaseLock::acquire(kube::Client& client, const std::string& ns,
                                                      const std::string& instance, const std::string& holder,
                                                      const Takeover& takeover, const LeaseTerms& terms) {
    const std::string name = lease_name(instance);
    const TimePoint began = SteadyClock::now();
    TimePoint seen_at = began;
    std::string seen_version;
    int versions = 0;
    bool notified = false;
    for (int conflicts = 0;;) {
        TRY_ASSIGN(const std::optional<kube::Lease> found, find_lease(client, ns, name, Deadline::never()));
        const TimePoint asked = SteadyClock::now();
        // An earlier write succeeded, but its response was lost.
        if (found && found->holder == holder)
            return std::unique_ptr<LeaseLock>(new LeaseLock(client, *found, instance, began, terms));
        if (found && found->holder + found->renewed != seen_version) {
            seen_version = found->holder + found->renewed;
            seen_at = record_sighting(*found).unchanged_since;
            versions++;
        }
        const bool held_by_other = found && !found->holder.empty() && !takeover.has_ended(found->holder);
        if (held_by_other && asked - seen_at < duration_of(*found)) {
            const bool is_watched = takeover.wait && (takeover.any || may_have_expired(*found));
            // A renewal shows that its holder runs; with `any` it may still release the Lease in time.
            const bool is_alive = versions > 1 && (!takeover.any || asked - began >= duration_of(*found));
            if (!takeover.stands_by && (!is_watched || is_alive)) return fail(lease_held_error(instance, *found));
            if (!std::exchange(notified, true)) takeover.wait(found->holder);
            TRY(client.loop().pause(
                Deadline::after(lease_poll_interval).earlier(Deadline(seen_at + duration_of(*found)))));
            continue;
        }
        kube::Lease next = found.value_or(kube::Lease{});
        next.meta.name = name;
        next.meta.ns = ns;
        next.meta.labels["app.kubernetes.io/managed-by"] = "redisctl";
        next.transitions += found ? 1 : 0;
        next.holder = holder;
        next.duration_seconds = terms.lifetime.count() / 1000;
        next.acquired = next.renewed = rfc3339_micros_now();
        Result<kube::Lease> taken = found ? kube::update_lease(client, next, Deadline::never())
                                          : kube::create_lease(client, next, Deadline::never());
        if (taken) {
            std::unique_ptr<LeaseLock> lock(new LeaseLock(client, std::move(*taken), instance, asked, terms));
            if (found) lock->previous_holder_ = found->holder;
            return lock;
        }
        if (!must_reread(taken.error()) || ++conflicts == max_conflicts) return fail(std::move(taken).error());
    }
}

LeaseLock::LeaseLock(kube::Client& client, kube::Lease lease, std::string instance, TimePoint asked,
                     const LeaseTerms& terms)
    : client_(client),
      lease_(std::move(lease)),
      instance_(std::move(instance)),
      holder_(lease_.holder),
      terms_(terms),
      sent_(asked),
      renewed_(asked),
      renew_at_(asked + terms_.renewal_period) {
    client_.loop().add(*this);
}

LeaseLock::~LeaseLock() {
    lease_.holder.clear();
    lease_.meta.annotations.erase(lease_user_annotation);
    write_now();
    // No retry for an unfinished change, because its watchdog waits for this process to end.
    const Deadline end = Deadline::after(lease_release_timeout);
    while (failure_ && !lost_ && noted().empty() && !end.passed()) {
        renew_at_ = Deadline::never();
        if (!client_.loop().pause(Deadline::after(lease_poll_interval))) break;
        write_now();
    }
    client_.loop().remove(*this);
}

void LeaseLock::start_write() {
    sent_ = SteadyClock::now();
    lease_.renewed = rfc3339_micros_now();
    is_reading_ = false;
    request_ = kube::start_lease_update(client_, lease_, lease_request_deadline(), *this);
}

// A conflict is no loss yet: another program may only have added a label. The Lease is ours while it names us.
void LeaseLock::take_answer(Result<kube::Lease> answer) {
    if (failure_ && !has_time_left()) had_outage_ = true;
    if (!answer && answer.error().code == ErrorCode::not_found) {
        lost_ = lock_lost(instance_, "its Lease was deleted");
    } else if (!answer && !is_reading_ && !is_retry_ && must_reread(answer.error())) {
        is_reading_ = true;
        request_ = kube::start_lease_read(client_, lease_, lease_request_deadline(), *this);
    } else if (!answer) {
        failure_ = std::move(answer).error();
        renew_at_ = Deadline::after(lease_poll_interval);
    } else if (!is_reading_) {
        lease_.meta.resource_version = answer->meta.resource_version;
        failure_.reset();
        renewed_ = sent_;
        renew_at_ = Deadline(sent_ + terms_.renewal_period);
    } else if (answer->holder != holder_) {
        lost_ =
            lock_lost(instance_, answer->holder.empty() ? std::string("another program released it")
                                                        : fmt::format("it is held by {}", printable(answer->holder)));
    } else {
        const std::string note = noted();
        lease_.meta = std::move(answer->meta);
        note_later(note);
        is_retry_ = true;
        start_write();
    }
}

void LeaseLock::advance() {
    if (request_ && request_->done()) {
        const std::unique_ptr<kube::Request> done = std::move(request_);
        take_answer(done->result() ? kube::parse_lease(done->body()) : fail(done->result().error()));
    }
    if (request_ || lost_ || !renew_at_.passed()) return;
    is_retry_ = false;
    start_write();
}

// Each request has its own deadline. A request in flight carries the older state, so write again after it.
void LeaseLock::write_now() {
    const interrupt::Patience uninterruptible(std::numeric_limits<int>::max());
    const auto is_idle = [this] { return request_ == nullptr; };
    renew_at_ = Deadline::never();
    (void)client_.loop().run(is_idle, Deadline::never());
    if (lost_) return;
    is_retry_ = false;
    start_write();
    (void)client_.loop().run(is_idle, Deadline::never());
}

bool LeaseLock::has_time_left() const {
    return SteadyClock::now() - renewed_ < 2 * terms_.lifetime / 3;
}

Result<void> LeaseLock::validity() const {
    if (lost_) return fail(*lost_);
    if (has_time_left()) return {};
    if (failure_) return fail(*failure_);
    return fail(ErrorCode::timeout, fmt::format("the lock on {} was not renewed in time", instance_));
}

Result<void> LeaseLock::check() {
    // While the API server fails, a step that blocks writes must not wait for it again.
    if (!lost_ && (failure_ ? !has_time_left() : SteadyClock::now() - renewed_ > lock_confirmed_for)) write_now();
    return validity();
}

std::string LeaseLock::noted() const {
    return note_of(lease_, terms_);
}

void LeaseLock::note_later(const std::string& text) {
    if (text.empty())
        lease_.meta.annotations.erase(terms_.note_annotation);
    else
        lease_.meta.annotations[terms_.note_annotation] = text;
}

void LeaseLock::record_user(const std::string& kubernetes_user) {
    if (!kubernetes_user.empty()) lease_.meta.annotations[lease_user_annotation] = holder_ + " " + kubernetes_user;
}

void LeaseLock::renew_early() {
    if (!request_ && !failure_) renew_at_ = renew_at_.earlier(Deadline(sent_ + lock_confirmed_for / 3));
}

void LeaseLock::note(const std::string& plan) {
    if (plan == noted()) return;
    note_later(plan);
    write_now();
}

}  // namespace redisctl::changes
