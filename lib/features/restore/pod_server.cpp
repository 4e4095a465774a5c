#include "restore/pod_server.h"

#include "backup_store/identity.h"
#include "base/interrupt.h"
#include "base/new_password.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/own_objects.h"
#include "kube/recorded_event.h"
#include "kube/request.h"
#include "kube/temporary/helper_job.h"
#include "kube/temporary/helper_run.h"
#include "redis/config_file.h"
#include "restore/loading.h"
#include "runner/wait.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl {

namespace {

constexpr Millis server_round{10'000}, removed_in{10'000};
constexpr uint16_t port = 6379;
constexpr int64_t least_life_seconds = 3'600;

bool has_ended(const kube::TemporaryState& state) {
    return state.exit_code || state.phase == "Failed" || state.phase == "Succeeded";
}

std::string why_of(const kube::TemporaryState& state) {
    return state.why.empty() ? "its phase is " + state.phase : printable(state.why);
}

}  // namespace

std::string program_of(const SnapshotNote& note) {
    return note.server == "valkey" ? "valkey-server" : "redis-server";
}

TemporaryServer::TemporaryServer(Context& context, kube::TemporaryServer wanted, std::string model,
                                 const SnapshotNote& note)
    : context_(context),
      wanted_(std::move(wanted)),
      model_(std::move(model)),
      password_(new_password(32)),
      // Use a separate keyring: credentials from flags are meant for the user's servers.
      keyring_(context.client(), hosts_, {}, {}, {}),
      fleet_(context.dialer(), keyring_, "redisctl:" + wanted_.operation) {
    wanted_.name = "redisctl-restore-" + lower(wanted_.operation);
    wanted_.command = {program_of(note), kube::settings_path};
    wanted_.image = note.image;
    wanted_.mount_path = note.mount_path;
    wanted_.sub_path = note.sub_path;
    std::string settings =
        fmt::format("dir {}\nsave \"\"\nappendonly {}\nrepl-diskless-sync yes\nrepl-diskless-sync-delay 0\n",
                    redis::config_word(note.directory), note.aof.value_or(false) ? "yes" : "no");
    const auto add = [&](std::string_view name, const std::string& value) {
        if (!value.empty()) settings += fmt::format("{} {}\n", name, redis::config_word(value));
    };
    add("dbfilename", note.rdb_name);
    add("appendfilename", note.aof_name);
    add("appenddirname", note.aof_folder);
    add("databases", note.databases);
    settings += fmt::format("port {}\nprotected-mode yes\n", port);
    if (!context.dialer().direct()) settings += "bind 127.0.0.1\n";
    settings += fmt::format("requirepass {}\n", password_.reveal());
    wanted_.settings = Secret(std::move(settings));
}

Result<void> TemporaryServer::start(std::optional<Millis> timeout) {
    const Deadline deadline = Deadline::after(timeout.value_or(idle_load_timeout));
    const auto left = std::chrono::duration_cast<std::chrono::seconds>(deadline.left()).count();
    wanted_.ends_after_seconds = least_life_seconds + 2 * left;
    TRY(make());
    TRY(wait_for_pod(deadline));
    return wait_for_data(timeout ? std::optional(deadline.left()) : std::nullopt);
}

Result<backup::Named> TemporaryServer::fetch(const InstanceState& state, const std::string& folder) {
    backup::Manifest manifest = backup::manifest_for(context_, state);
    manifest.id = backup::new_id();
    manifest.file = backup::file_stem(manifest) + ".rdb";
    return fetch_loaded(context_, fleet_, node_, folder, std::move(manifest));
}

Result<void> TemporaryServer::make() {
    const Deadline until = Deadline::after(server_round);
    const auto create = [&](const kube::Resource& resource, std::string body) -> Result<void> {
        objects_.push_back({&resource, {}});
        TRY_ASSIGN(const std::string created,
                   kube::create_object(*context_.client(), resource, wanted_.ns, wanted_.name, std::move(body), until));
        TRY_ASSIGN(const kube::Meta meta, kube::parse_meta(created));
        objects_.back().uid = meta.uid;
        return {};
    };
    TRY_ASSIGN(const std::string model,
               kube::ask(*context_.client(), kube::get_question(kube::resource::pods, wanted_.ns, model_), until));
    TRY_ASSIGN(std::string pod, kube::temporary_pod(wanted_, model));
    Result<void> admitted = create(kube::resource::pods, std::move(pod));
    if (!admitted && admitted.error().reason == "REFUSED") admitted.error().hint = kube::admission_hint(wanted_.ns);
    TRY(admitted);
    const std::string owner = objects_.front().uid;
    TRY(create(kube::resource::volume_claims, kube::temporary_claim(wanted_, owner)));
    return create(kube::resource::secrets, std::string(kube::temporary_settings(wanted_, owner).reveal()));
}

Result<kube::TemporaryState> TemporaryServer::look() {
    const kube::Question question = kube::get_question(kube::resource::pods, wanted_.ns, wanted_.name);
    return kube::ask(*context_.client(), question, Deadline::after(server_round)).and_then(kube::parse_temporary_state);
}

Result<void> TemporaryServer::wait_for_pod(Deadline deadline) {
    const changes::WaitOptions wait{fmt::format("the temporary pod {} did not start", wanted_.name), deadline.left(),
                                    "NOT_STARTED", "--load-wait 1h, or --storage-class NAME"};
    Result<void> started = changes::wait_until(context_, wait, [&]() -> Result<std::string> {
        TRY_ASSIGN(const kube::TemporaryState state, look());
        if (state.uid != objects_.front().uid)
            return fail(Error{ErrorCode::conflict, fmt::format("pod {} was replaced", wanted_.name),
                              "the original pod was deleted", "run the command again", reasons::gone});
        if (has_ended(state)) return fail(ended(state));
        if (!state.running || state.ip.empty()) return why_of(state);
        node_.name = node_.pod = wanted_.name;
        node_.ns = wanted_.ns;
        node_.uid = state.uid;
        node_.address = {state.ip, port};
        node_.spelled_password = password_;
        return {};
    });
    if (!started && started.error().reason == wait.reason)
        if (const std::string events = events_of_claim(); !events.empty())
            started.error().cause += "; its volume: " + events;
    return started;
}

Result<void> TemporaryServer::wait_for_data(std::optional<Millis> timeout) {
    auto watch = changes::SyncWatch::with_timeout(timeout, idle_load_timeout);
    const changes::WaitOptions wait{"the temporary server did not load the data", idle_load_timeout,
                                    "NOT_LOADED_IN_TIME", Hint::again("--load-wait", "1h"), &watch};
    return changes::wait_until(context_, wait, [&]() -> Result<std::string> {
        TRY_ASSIGN(std::string pending, still_loading(fleet_, node_, watch));
        if (pending.empty()) return pending;
        TRY_ASSIGN(const kube::TemporaryState state, look());
        if (has_ended(state)) return fail(ended(state));
        return pending;
    });
}

// Reads the cause from the pod's log, which is deleted with the pod.
Error TemporaryServer::ended(const kube::TemporaryState& state) {
    const kube::Resource& pods = kube::resource::pods;
    const kube::Access access{"get", "", "pods/log", wanted_.ns, wanted_.name};
    const Result<std::string> log =
        kube::ask(*context_.client(), {access, kube::path_of(pods, wanted_.ns, wanted_.name) + "/log?tailLines=3"},
                  Deadline::after(server_round));
    std::string cause = why_of(state);
    if (log && !trim(*log).empty()) cause += "; its last log lines: " + printable(trim(*log));
    return {ErrorCode::refused, "the temporary server did not load the data", std::move(cause),
            "check that the server was healthy when the snapshot was taken: " + Hint("snapshot list"), "NOT_LOADED"};
}

// The last warning about the temporary PVC, or else its last event. Normal events keep repeating after a failure.
std::string TemporaryServer::events_of_claim() {
    const auto listing = kube::list_events(*context_.client(), wanted_.ns);
    const auto events = kube::await(*context_.client(), *listing, Deadline::after(server_round));
    if (!events) return {};
    const auto rank = [](const kube::RecordedEvent& event) { return std::pair(event.type == "Warning", event.time); };
    const kube::RecordedEvent* best = nullptr;
    for (const kube::RecordedEvent& event : *events) {
        if (event.about_kind != "PersistentVolumeClaim" || event.about_name != wanted_.name) continue;
        if (best == nullptr || rank(event) >= rank(*best)) best = &event;
    }
    return best == nullptr ? std::string() : printable(best->message);
}

void TemporaryServer::remove() {
    if (objects_.empty()) return;
    std::vector<Object> objects = std::exchange(objects_, {});
    context_.messages().progress({});
    const interrupt::Patience until_third_signal(3);
    std::optional<Error> error;
    for (Object& made : objects) {
        // An object without a UID may still have been created. Only the pod needs a lookup, because it owns the others.
        if (made.uid.empty() && made.resource != &kube::resource::pods) continue;
        if (made.uid.empty()) {
            const auto state = look();
            if (!state) {
                if (state.error().code != ErrorCode::not_found) error = state.error();
                continue;
            }
            made.uid = state->uid;
        }
        const Result<void> deleted = kube::delete_object(*context_.client(), *made.resource, wanted_.ns, wanted_.name,
                                                         made.uid, Deadline::after(removed_in));
        // The garbage collector may have deleted it already.
        if (!deleted && deleted.error().code != ErrorCode::not_found && !error) error = deleted.error();
    }
    if (!error) return;
    error->message = fmt::format("the temporary pod {} may still exist: {}", wanted_.name, error->message);
    error->hint = Hint::kubectl("delete pod,pvc,secret", "-n", wanted_.ns, "-l",
                                fmt::format("{}={}", kube::helper_label, wanted_.operation));
    context_.messages().error(*error);
}

}  // namespace redisctl
