#include "base/json_values.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "changes/plan/plan.h"
#include "changes/plan/selector_patch.h"
#include "changes/plan/steps.h"
#include "model/promotion_record.h"

#include <fmt/core.h>
#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl::changes {

namespace {

template <class... F>
struct Overloaded : F... {
    using F::operator()...;
};
template <class... F>
Overloaded(F...) -> Overloaded<F...>;

// Quoted for a shell, so that the words can be pasted after redis-cli.
std::string command_line(const std::string& node, const Words& words) {
    return fmt::format("{}> {}", node, shell_line(words));
}

std::string probe_line(const std::string& node, const std::string& key) {
    return command_line(node, probe_words(key));
}

std::string list_of(const std::map<std::string, std::string>& known) {
    std::vector<std::string> addresses;
    addresses.reserve(known.size());
    for (const auto& [address, id] : known) addresses.push_back(address);
    return fmt::format("{}", fmt::join(addresses, ", "));
}

std::vector<std::string> lines_of_monitor(const Monitor& monitor) {
    std::vector<std::string> lines;
    for (const Words& words : monitor_words(monitor)) lines.push_back(command_line(monitor.node, words));
    if (!monitor.auth_of.empty())
        lines.push_back(fmt::format("{}> SENTINEL SET {} auth-pass …: the password of {}, if one is required",
                                    monitor.node, shell_word(monitor.master), monitor.auth_of));
    return lines;
}

std::vector<std::string> lines_of_hand_over(const HandOver& over) {
    std::vector<std::string> lines;
    if (over.pause_ms > 0) {
        lines.push_back(command_line(over.from, pause_writes(Millis(over.pause_ms))));
        lines.push_back(over.closes_first
                            ? command_line(over.from, close_normal_clients())
                            : fmt::format("{}> CLIENT KILL ID for each client blocked in a command", over.from));
    }
    lines.push_back(command_line(over.from, {"FAILOVER", "TO", over.host, std::to_string(over.port), "TIMEOUT",
                                             std::to_string(over.timeout_ms)}));
    lines.push_back(command_line(over.to, {"REPLCONF", "GETACK", "*"}));
    if (!over.probe_key.empty()) lines.push_back(probe_line(over.to, over.probe_key));
    for (std::string& line : lines_of(over.after_promotion)) lines.push_back(std::move(line));
    if (over.proxy_ms > 0)
        lines.push_back(
            fmt::format("wait at most {} ms until the proxy has disconnected from {}", over.proxy_ms, over.from));
    if (over.pause_ms == 0) return lines;
    if (over.is_within_instance)
        lines.push_back(fmt::format("{}> CLIENT KILL ID for each subscriber that needs the master", over.from));
    for (const Words& words : release_clients(over.is_within_instance ? Subscribers::kept : Subscribers::closed))
        lines.push_back(command_line(over.from, words));
    return lines;
}

std::vector<std::string> lines_of_script_patch(const PatchScripts& patch) {
    const std::string files = fmt::format("ConfigMap {}, {}", patch.config_map, fmt::join(patch.files, ", "));
    const std::string annotation = patch.annotation + (patch.value.empty() ? "-" : "=" + patch.value);
    std::vector<std::string> lines;
    if (patch.line.empty()) lines.push_back(files + ": remove the line that redisctl added");
    const char* place = patch.files.front().ends_with(".conf") ? "end with" : "begin with";
    for (const std::string_view line : split(patch.line, '\n'))
        if (!line.empty()) lines.push_back(fmt::format("{}: {}: {}", files, place, line));
    lines.push_back(fmt::format("kubectl annotate pod {} --overwrite {}", fmt::join(patch.pods, " "), annotation));
    if (patch.settle_ms > 0) lines.push_back(fmt::format("wait {} ms for probes that are running", patch.settle_ms));
    return lines;
}

std::vector<std::string> lines_of_merge_patches(const std::vector<MergePatch>& patches) {
    std::vector<std::string> lines;
    lines.reserve(patches.size());
    for (const MergePatch& patch : patches)
        lines.push_back(fmt::format("kubectl patch {} {} --type=merge -p '{}'", patch.plural, patch.name, patch.json));
    return lines;
}

std::string password_location(const PasswordAt& at) {
    if (!at.setting.empty()) return fmt::format("{} of {}", at.setting, at.node);
    if (!at.node.empty()) return fmt::format("the password that redisctl uses for {}", at.node);
    if (!at.secret.empty()) return fmt::format("the password in Secret {}, key {}", at.secret, at.key);
    return "the password in " + at.file;
}

std::string json_of(const std::map<std::string, std::string>& values) {
    nlohmann::ordered_json object = nlohmann::ordered_json::object();
    for (const auto& [key, value] : values) object[key] = text_or_null(value);
    return object.dump();
}

}  // namespace

std::string describe_settings(const std::map<std::string, std::string>& settings) {
    std::string text;
    for (const auto& [name, value] : settings) text += fmt::format("{}{} {}", text.empty() ? "" : ", ", name, value);
    return text;
}

Words reset_words(const std::string& master) {
    std::string pattern;
    for (const char c : master) {
        if (c == '*' || c == '?' || c == '[' || c == ']' || c == '\\') pattern += '\\';
        pattern += c;
    }
    return {"SENTINEL", "RESET", pattern};
}

std::vector<Words> monitor_words(const Monitor& monitor) {
    std::vector<Words> commands;
    commands.reserve(monitor.forget.size() + 1 + monitor.settings.size());
    for (const std::string& name : monitor.forget) commands.push_back({"SENTINEL", "REMOVE", name});
    const auto quorum = monitor.settings.find("quorum");
    commands.push_back({"SENTINEL", "MONITOR", monitor.master, monitor.host, std::to_string(monitor.port),
                        quorum == monitor.settings.end() ? "1" : quorum->second});
    for (const auto& [name, value] : monitor.settings)
        if (name != "quorum") commands.push_back({"SENTINEL", "SET", monitor.master, name, value});
    return commands;
}

const SentinelFailover* sentinel_failover_of(const Plan& plan) {
    for (const Step& step : plan.steps)
        if (const auto* failover = std::get_if<SentinelFailover>(&step.action)) return failover;
    return nullptr;
}

const SentinelFailover* held_by(const Plan& plan) {
    const SentinelFailover* failover = sentinel_failover_of(plan);
    return failover && !failover->refuse.empty() ? failover : nullptr;
}

Words probe_words(const std::string& key) {
    return {"SET", key, "1", "EX", "600"};
}

std::vector<Words> hello_commands(const NotifySentinels& notification, const NotifySentinels::Hello& word) {
    if (word.host.empty()) return {};
    // A Sentinel adds an unknown sender to its peers. RESET removes the placeholder, and keeps master and settings.
    const bool alone = word.by_id.empty();
    const std::string sender =
        alone ? "127.0.0.1,1," + std::string(40, '0') : fmt::format("{},{},{}", word.by_host, word.by_port, word.by_id);
    std::vector<Words> commands{{"PUBLISH", "__sentinel__:hello",
                                 fmt::format("{},{},{},{},{},{}", sender, notification.epoch, notification.master,
                                             word.host, word.port, notification.epoch)}};
    if (alone) commands.push_back(reset_words(notification.master));
    return commands;
}

const Step* commit_step(const Plan& plan) {
    const auto step = std::ranges::find_if(plan.steps, &Step::commits);
    return step == plan.steps.end() ? nullptr : &*step;
}

size_t replacement_index(const Plan& plan) {
    const auto replaces = [](const Step& step) { return std::holds_alternative<ReplacePod>(step.action); };
    return static_cast<size_t>(std::ranges::find_if(plan.steps, replaces) - plan.steps.begin());
}

MergePatch merge_patch_of(const SetBootstrapNode& lead) {
    nlohmann::ordered_json patch;
    nlohmann::ordered_json& bootstrap = patch["spec"]["bootstrapNode"];  // null removes the field
    if (!lead.host.empty())
        bootstrap = {{"host", lead.host}, {"port", std::to_string(lead.port)}, {"allowSentinels", lead.sentinels}};
    return {"databases.spotahome.com", "v1", "redisfailovers", lead.ns, lead.failover, patch.dump(), lead.node};
}

bool is_changing(const Action& action) {
    return !std::holds_alternative<Wait>(action) && !std::holds_alternative<CatchUp>(action) &&
           !std::holds_alternative<AwaitEndpoints>(action) && !std::holds_alternative<SaveDivergentWrites>(action) &&
           !std::holds_alternative<AwaitFullSync>(action) && !std::holds_alternative<WatchLogins>(action);
}

std::vector<std::string> lines_of(const Action& action) {
    using Lines = std::vector<std::string>;
    return std::visit(
        Overloaded{
            [](const Wait&) { return Lines{}; },
            [](const Send& send) {
                Lines lines;
                for (const Send::To& to : send.to)
                    for (const Words& words : to.commands) lines.push_back(command_line(to.node, words));
                return lines;
            },
            [](const HandOver& over) { return lines_of_hand_over(over); },
            [](const CloseClients& close) {
                Lines lines{fmt::format("after {} ms: {}> CLIENT KILL ID for each application client", close.after_ms,
                                        close.node)};
                if (close.repeat_ms > 0)
                    lines.push_back(fmt::format("repeat while it refuses writes, for up to {} ms", close.repeat_ms));
                return lines;
            },
            [](const TakeBack& back) {
                return Lines{
                    fmt::format("if FAILOVER is running: {}> FAILOVER ABORT; writes stay paused until {} reports that "
                                "it is still a replica",
                                back.from, back.to)};
            },
            [](const Promote& promote) {
                Lines lines{command_line(promote.node, {"REPLICAOF", "NO", "ONE"})};
                if (!promote.probe_key.empty()) lines.push_back(probe_line(promote.node, promote.probe_key));
                return lines;
            },
            [](const CatchUp& catch_up) {
                return Lines{fmt::format("wait at most {} ms until {} has applied all writes from {}",
                                         catch_up.timeout_ms, catch_up.replica, catch_up.master)};
            },
            [](const PatchSelector& patch) {
                Lines operations;
                for (const kube::PatchOp& one : patch_operations(patch))
                    operations.push_back(
                        fmt::format(R"({{"op":"{}","path":"{}","value":{}}})", one.op, one.path, one.value));
                return Lines{fmt::format("kubectl patch service {} --type=json -p '[{}]'", patch.service,
                                         fmt::join(operations, ","))};
            },
            [](const AwaitEndpoints& wait) {
                return Lines{fmt::format("wait until Service {} routes only to {}, then another {} ms", wait.service,
                                         wait.pod, wait.settle_ms)};
            },
            [](const PatchLabel& patch) {
                return Lines{patch.to.empty() ? fmt::format("kubectl label pod {} {}-", patch.pod, patch.key)
                                              : fmt::format("kubectl label pod {} --overwrite {}={}", patch.pod,
                                                            patch.key, patch.to)};
            },
            [](const Annotate& annotate) {
                return Lines{
                    fmt::format(R"(kubectl patch service {} --type=merge -p '{{"metadata":{{"annotations":{}}}}}')",
                                annotate.service, json_of(annotate.values))};
            },
            [](const WriteProbe& probe) { return Lines{probe_line(probe.node, probe.key)}; },
            [](const SentinelFailover& failover) {
                Words words{"SENTINEL", "FAILOVER", failover.master};
                if (failover.coordinated) words.push_back("COORDINATED");
                Lines lines{command_line(failover.sentinel, words)};
                if (failover.coordinated) lines.push_back(command_line(failover.to, {"REPLCONF", "GETACK", "*"}));
                for (const Words& refuse : failover.refuse)
                    lines.push_back(
                        fmt::format("after {} ms: {}", failover.held_ms, command_line(failover.from, refuse)));
                return lines;
            },
            [](const SentinelsAgree& agree) {
                return Lines{fmt::format("wait until a majority of Sentinels report {} as the master", agree.node)};
            },
            [](const NotifySentinels& notification) {
                Lines lines;
                for (const NotifySentinels::Hello& word : notification.words)
                    for (const Words& words : hello_commands(notification, word))
                        lines.push_back(command_line(word.sentinel, words));
                return lines;
            },
            [](const ServiceProbe& probe) { return Lines{probe_line("Service " + probe.service, probe.key)}; },
            [](const DeletePod& pod) {
                return Lines{fmt::format("kubectl delete pod {} --grace-period=1 (uid {})", pod.pod, pod.uid)};
            },
            [](const SaveDivergentWrites& save) {
                if (save.all)
                    return Lines{fmt::format("{}> PSYNC: save all its data as an {}RDB in {}", save.node,
                                             save.encryption.given() ? "encrypted " : "",
                                             save.file.substr(0, save.file.rfind('/')))};
                return Lines{fmt::format("{}> PSYNC: save the writes that {} does not have (file: {})", save.node,
                                         save.versus, save.file)};
            },
            [](const Monitor& monitor) { return lines_of_monitor(monitor); },
            [](const LogInAs& login) {
                return Lines{login.of.empty()
                                 ? command_line(login.node, {"CONFIG", "SET", "masterauth", ""})
                                 : fmt::format("{}> CONFIG SET masterauth …: the password that redisctl uses for {}",
                                               login.node, login.of)};
            },
            [](const CopyReplicationLogin& copy) {
                return Lines{fmt::format("{}> CONFIG SET masteruser … masterauth …: the values that {} has", copy.node,
                                         copy.from)};
            },
            [](const KeepPassword& keep) {
                const std::string at = password_location(keep.at);
                if (keep.from.empty()) return Lines{fmt::format("{} is generated from 32 random bytes", at)};
                return Lines{fmt::format("{} is read from {}", at, keep.from == "-" ? "stdin" : keep.from)};
            },
            [](const SendPassword& send) {
                Lines lines = lines_of(Send{send.to});
                for (std::string& line : lines) line += ": " + password_location(send.password);
                return lines;
            },
            [](const CopyKeys& copy) {
                Lines lines;
                for (const auto& [to, from] : copy.to_from)
                    lines.push_back(from.empty() ? fmt::format("Secret {}: remove key {}", copy.secret, to)
                                                 : fmt::format("Secret {}: set key {} to the value of key {}",
                                                               copy.secret, to, from));
                return lines;
            },
            [](const CopyUsers& copy) {
                Lines lines;
                for (const std::string& node : copy.to)
                    for (const std::string& user : copy.users)
                        lines.push_back(
                            command_line(node, {"ACL", "SETUSER", copy.as_user.empty() ? user : copy.as_user}) +
                            (copy.only_passwords ? " …: copy the user's passwords from "
                                                 : " …: copy the user's rules from ") +
                            copy.from);
                return lines;
            },
            [](const WatchLogins& watch) {
                return Lines{fmt::format("{}> ACL LOG, for {} ms", watch.node, watch.duration_ms)};
            },
            [](const PatchScripts& patch) { return lines_of_script_patch(patch); },
            [](const SetBootstrapNode& lead) {
                return Lines{fmt::format("kubectl patch redisfailover {} -n {} --type=merge -p '{}'", lead.failover,
                                         lead.ns, merge_patch_of(lead).json)};
            },
            [](const SetIsolation& isolation) { return lines_of_merge_patches(merge_patches_of(isolation)); },
            [](const SetPartition& partition) { return lines_of_merge_patches({merge_patch_of(partition)}); },
            [](const ReplacePod& pod) {
                return Lines{fmt::format("kubectl delete pod {} (uid {})", pod.pod, pod.uid)};
            },
            [](const RecordPromotion& promotion) {
                return Lines{
                    fmt::format("kubectl annotate service {} --overwrite {}=…: the time, and the replication ID of {}",
                                fmt::join(promotion.services, " "), model::promotion_annotation, promotion.node)};
            },
            [](const AwaitFullSync& copy) {
                return Lines{fmt::format("wait until {} has finished its full resync", copy.node)};
            },
        },
        action);
}

std::optional<Millis> longest_wait(const Step& step) {
    const Action& action = step.action;
    if (std::holds_alternative<HandOver>(action) || (std::holds_alternative<Wait>(action) && !step.after.empty()))
        return Millis(step.timeout_ms);
    if (const auto* catch_up = std::get_if<CatchUp>(&action)) return Millis(catch_up->timeout_ms);
    if (const auto* wait = std::get_if<AwaitEndpoints>(&action)) return Millis(step.timeout_ms + wait->settle_ms);
    if (const auto* agree = std::get_if<SentinelsAgree>(&action))
        return Millis(SentinelsAgree::tries * agree->timeout_ms);
    return std::nullopt;
}

std::string sentence_of(const Condition& condition) {
    return std::visit(
        Overloaded{
            [](const RoleIs& c) {
                return fmt::format("{} is {}", c.node, c.role == "master" ? "master" : "a replica");
            },
            [](const SameProcess& c) {
                return fmt::format("{} was not restarted (run id {})", c.node, c.run_id.substr(0, 8));
            },
            [](const Follows& c) {
                return c.linked ? fmt::format("{} replicates from {}, link up", c.node, c.master)
                                : fmt::format("{} replicates from {}", c.node, c.master);
            },
            [](const FollowsAddress& c) { return fmt::format("{} replicates from {}:{}", c.node, c.host, c.port); },
            [](const ListedBy& c) { return fmt::format("{} lists {} as a replica", c.master, c.node); },
            [](const SettingIs& c) { return fmt::format("{} has {} {}", c.node, c.name, c.value); },
            [](const WritesRefused& c) { return fmt::format("{} refuses writes", c.node); },
            [](const HandsOver& c) {
                return c.under_way ? fmt::format("{} is running FAILOVER", c.node)
                                   : fmt::format("{} is not running FAILOVER", c.node);
            },
            [](const OffsetGapAtMost& c) {
                return fmt::format("{} is at most {} bytes behind {}", c.replica, c.bytes, c.master);
            },
            [](const SelectorIs& c) { return fmt::format("Service {} selects {}", c.service, json_of(c.selector)); },
            [](const EndpointsAre& c) { return fmt::format("Service {} routes only to {}", c.service, c.pod); },
            [](const LabelIs& c) {
                return c.value.empty() ? fmt::format("pod {} has no label {}", c.pod, c.key)
                                       : fmt::format("pod {} has the label {}={}", c.pod, c.key, c.value);
            },
            [](const AnnotationIs& c) {
                return c.value.empty() ? fmt::format("Service {} has no annotation {}", c.service, c.key)
                                       : fmt::format("Service {} has the annotation {}={}", c.service, c.key, c.value);
            },
            [](const SentinelsName& c) {
                return fmt::format("{} of the Sentinels ({}) report {} as the master", c.needed,
                                   fmt::join(c.sentinels, ", "), c.node);
            },
            [](const SentinelSees& c) {
                return fmt::format("Sentinel {} lists {} with replica-priority {}", c.sentinel, c.node, c.priority);
            },
            [](const SentinelsSeeReplica& c) {
                return fmt::format("the Sentinels {} list {} as a replica", fmt::join(c.sentinels, ", "), c.node);
            },
            [](const PodGone& c) { return fmt::format("pod {} is gone (uid {})", c.pod, c.uid); },
            [](const PodReplaced& c) {
                return fmt::format("a new pod {} is Ready and replicates from {}", c.pod, c.master);
            },
            [](const SentinelInFailover& c) { return fmt::format("{} is running a failover of {}", c.node, c.master); },
            [](const SentinelIdle& c) {
                return fmt::format("{} is not in TILT mode and is not running a failover of {}", c.node, c.master);
            },
            [](const SentinelKnows& c) {
                std::string text = fmt::format("{} is connected to ", c.node);
                if (!c.replicas.empty()) text += fmt::format("the replicas {}", list_of(c.replicas));
                if (!c.sentinels.empty())
                    text += fmt::format("{}the Sentinels {}", c.replicas.empty() ? "" : " and ", list_of(c.sentinels));
                return text + (c.replicas.empty() && c.sentinels.empty() ? "the master" : "") +
                       (c.quorum ? ", CKQUORUM is OK" : "");
            },
            [](const SentinelForgot& c) {
                return fmt::format("{} does not list {}", c.node, fmt::join(c.addresses, ", "));
            },
            [](const SentinelWatches& c) {
                return c.host.empty() ? fmt::format("{} does not monitor {}", c.node, c.master)
                                      : fmt::format("{} monitors {} at {}:{}", c.node, c.master, c.host, c.port);
            },
            [](const SentinelSettings& c) { return fmt::format("{} has {}", c.node, describe_settings(c.settings)); },
            [](const PasswordKept& c) {
                return fmt::format("{}: {}", password_location(c.password), c.kept ? "present" : "absent");
            },
            [](const SamePassword& c) {
                return fmt::format("{} is {}", password_location(c.one), password_location(c.other));
            },
            [](const LogsIn& c) {
                return fmt::format("{} {} {}", c.node, c.accepted ? "accepts" : "rejects",
                                   password_location(c.password));
            },
            [](const ScriptsHave& c) {
                return fmt::format(
                    "{} in ConfigMap {}: {}", fmt::join(c.files, ", "), c.config_map,
                    c.line.empty() ? "not patched" : "patched with " + c.line.substr(0, c.line.find('\n')));
            },
            [](const LinkIsDown& c) { return fmt::format("the replication link of {} is down", c.node); },
            [](const OnePassword& c) {
                return fmt::format("{} accepts {}", c.node, c.expected ? "one password" : "both passwords");
            },
        },
        condition);
}

}  // namespace redisctl::changes
