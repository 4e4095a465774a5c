#include "commands/status/watch_sentences.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace redisctl {

namespace {

struct EventWording {
    std::string_view event;  // or a Sentinel's channel
    std::string_view to;     // "*" matches any value
    std::string_view sentence;
};

// The first matching row applies.
constexpr auto event_wordings = std::to_array<EventWording>({
    {"begin", "*", "started watching: {to}"},
    {"look", "ok", "polling works again"},
    {"look", "*", "polling failed: {to}"},
    {"events", "yes", "receiving events from {subject} again"},
    {"events", "*", "no events from {subject}: {to}"},
    {"settled", "*", "all agree that {to} is the master"},
    {"master", "", "there is no agreed master"},
    {"master", "*", "the master is now {to}"},
    {"masters", "", "no node has the master role"},
    {"masters", "*", "nodes with the master role: {to}"},
    {"health", "*", "health changed from {from} to {to}"},
    {"node", "absent", "{subject} is gone"},
    {"node", "present", "{subject} has appeared"},
    {"role", "*", "{subject} is now a {to}"},
    {"label", "", "{subject} lost its role label"},
    {"label", "*", "{subject} is now labelled {to}"},
    {"answers", "yes", "{subject} responds again"},
    {"answers", "*", "{subject} cannot be read: {to}"},
    {"process", "*", "{subject} has restarted"},
    {"follows", "*", "{subject} is now a replica of {to}"},
    {"link", "", "the replication link of {subject} is unknown"},
    {"link", "*", "the replication link of {subject} is {to}"},
    {"says", "", "{subject} no longer monitors the master"},
    {"says", "*", "{subject} now reports the master {to}"},
    {"flags", "", "{subject} no longer reports {from}"},
    {"flags", "*", "{subject} reports {to}"},
    {"endpoints", "", "Service {subject} has no ready endpoint"},
    {"endpoints", "*", "Service {subject} now routes to {to}"},
    {"+sentinel", "*", "{by} discovered the Sentinel {subject}"},
    {"+slave", "*", "{by} discovered the replica {subject}"},
    {"+sdown", "*", "{by} considers {subject} down"},
    {"-sdown", "*", "{by} reaches {subject} again"},
    {"+odown", "*", "{by} has a quorum that {subject} is down"},
    {"-odown", "*", "{by} no longer has a quorum that {subject} is down"},
    {"+new-epoch", "*", "{by} entered epoch {text}"},
    {"+try-failover", "*", "{by} is trying to start a failover"},
    {"+vote-for-leader", "*", "{by} voted for a leader"},
    {"+elected-leader", "*", "{by} leads the failover"},
    {"+failover-state-select-slave", "*", "{by} is choosing a replica"},
    {"+selected-slave", "*", "{by} chose {subject}"},
    {"+failover-state-send-slaveof-noone", "*", "{by} is promoting {subject}"},
    {"+failover-state-wait-promotion", "*", "{by} is waiting for the promotion of {subject}"},
    {"+promoted-slave", "*", "{by} promoted {subject}"},
    {"+failover-state-reconf-slaves", "*", "{by} is reconfiguring the replicas"},
    {"+slave-reconf-sent", "*", "{by} pointed {subject} to the new master"},
    {"+slave-reconf-inprog", "*", "{by} is waiting for {subject} to sync"},
    {"+slave-reconf-done", "*", "{by} sees {subject} in sync"},
    {"+failover-end", "*", "{by} finished the failover"},
    {"-failover-abort-not-elected", "*", "{by} gave up the failover: it was not elected"},
    {"-failover-abort-no-good-slave", "*", "{by} gave up the failover: no replica is eligible"},
    {"+switch-master", "*", "{by} switched the master from {from} to {to}"},
    {"+config-update-from", "*", "{by} received a newer configuration from {subject}"},
    {"+convert-to-slave", "*", "{by} demoted {subject}"},
    {"+fix-slave-config", "*", "{by} pointed {subject} back to the master"},
    {"+role-change", "*", "{by} saw {subject} change its role"},
    {"-role-change", "*", "{by} saw {subject} change its role"},
    {"+reboot", "*", "{by} saw {subject} restart"},
    {"+reset-master", "*", "{by} was reset"},
    {"+monitor", "*", "{by} now monitors {subject}"},
    {"+tilt", "*", "{by} entered TILT mode, and starts no failover"},
    {"-tilt", "*", "{by} left TILT mode"},
});

}  // namespace

std::string event_sentence(const WatchNews& news) {
    const std::string& event = news.channel.empty() ? news.event : news.channel;
    for (const EventWording& wording : event_wordings) {
        const bool matches = wording.event == event && (wording.to == "*" || wording.to == news.to);
        if (!matches) continue;
        return fmt::format(fmt::runtime(wording.sentence), fmt::arg("subject", news.subject),
                           fmt::arg("from", news.from), fmt::arg("to", news.to), fmt::arg("by", news.by),
                           fmt::arg("text", news.text));
    }
    if (!news.channel.empty()) return fmt::format("{} published {} {}", news.by, news.channel, news.text);
    return fmt::format("{} of {} changed from {} to {}", news.event, news.subject, news.from, news.to);
}

}  // namespace redisctl
