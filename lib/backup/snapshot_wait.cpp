#include "backup/snapshot_wait.h"

#include "base/reasons.h"
#include "base/text.h"
#include "kube/request.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <chrono>

namespace redisctl {

namespace {

constexpr Millis snapshot_looks_again{500}, snapshot_look{5'000}, silent_for{30'000};

// The controller goes on trying, for as long as a driver may need (external-snapshotter VolumeSnapshotStatus.Error),
// also where no further try can help: these codes of gRPC say so.
bool is_final(const std::string& error) {
    return std::ranges::any_of(
        std::array{"InvalidArgument", "NotFound", "Unimplemented", "PermissionDenied"},
        [&](const char* code) { return error.find(fmt::format("code = {}", code)) != std::string::npos; });
}

class SnapshotWaiting {
  public:
    SnapshotWaiting(Context& context, kube::VolumeSnapshot snapshot, Deadline deadline)
        : context_(context), deadline_(deadline) {
        wait_.snapshot = std::move(snapshot);
    }

    SnapshotWait run() {
        while (!wait_.snapshot.ready && !wait_.error) {
            show();
            if (const Result<void> paused =
                    context_.loop().pause(Deadline::after(snapshot_looks_again).earlier(deadline_));
                !paused) {
                wait_.error = stopped(paused.error());
                break;
            }
            look();
            judge();
        }
        context_.messages().progress({});
        return std::move(wait_);
    }

  private:
    void look() {
        const kube::Meta& meta = wait_.snapshot.meta;
        const Deadline until = Deadline::after(snapshot_look);
        kube::Client& client = *context_.client();
        Result<kube::VolumeSnapshot> now =
            kube::await(client, kube::read_volume_snapshot(client, meta.ns, meta.name, until), until);
        if (now && now->meta.uid != meta.uid) now = fail(ErrorCode::not_found, "another object has its name");
        if (now) {
            silent_since_.reset();
            wait_.snapshot = std::move(*now);
            return;
        }
        if (now.error().code == ErrorCode::not_found)
            wait_.error = Error{ErrorCode::conflict, fmt::format("VolumeSnapshot {} is gone", meta.name),
                                "it was deleted", "run the command again", reasons::gone};
        else if (now.error().code == ErrorCode::interrupted)
            wait_.error = stopped(now.error());
        else if (!silent_since_)
            silent_since_ = SteadyClock::now();
        else if (SteadyClock::now() - *silent_since_ > silent_for || now.error().code == ErrorCode::forbidden)
            wait_.error = now.error();
    }

    void judge() {
        const kube::VolumeSnapshot& snapshot = wait_.snapshot;
        if (snapshot.ready || wait_.error) return;
        if (!deadline_.passed() && !is_final(snapshot.error)) return;
        if (!snapshot.error.empty())
            wait_.error = Error{ErrorCode::server,
                                fmt::format("the driver could not create VolumeSnapshot {}", snapshot.meta.name),
                                printable(snapshot.error), look_hint(), "SNAPSHOT_FAILED"};
        else
            wait_.error = Error{
                ErrorCode::timeout, fmt::format("VolumeSnapshot {} is not ready yet", snapshot.meta.name),
                snapshot.taken.empty()
                    ? "nothing works on it: check that the snapshot controller and the driver's csi-snapshotter run"
                    : fmt::format("the driver made the copy at {}, and is still processing it", snapshot.taken),
                look_hint(), "NOT_READY"};
    }

    std::string look_hint() const {
        return Hint::kubectl("describe volumesnapshot", wait_.snapshot.meta.name, "-n", wait_.snapshot.meta.ns);
    }

    static Error stopped(Error error) {
        error.message = "interrupted before the snapshot was ready";
        return error;
    }

    void show() {
        const kube::VolumeSnapshot& snapshot = wait_.snapshot;
        const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(SteadyClock::now() - begin_).count();
        context_.messages().progress(fmt::format("{}: not ready for {} s{}", snapshot.meta.name, seconds,
                                               snapshot.error.empty() ? "" : ": " + printable(snapshot.error)));
    }

    Context& context_;
    const Deadline deadline_;
    SnapshotWait wait_;
    const TimePoint begin_ = SteadyClock::now();
    std::optional<TimePoint> silent_since_;
};

}  // namespace

SnapshotWait wait_until_ready(Context& context, kube::VolumeSnapshot snapshot, Deadline deadline) {
    return SnapshotWaiting(context, std::move(snapshot), deadline).run();
}

}  // namespace redisctl
