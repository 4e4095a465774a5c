#include "model/lost_writes.h"

#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <optional>

namespace redisctl::model {

namespace {

constexpr std::array<std::string_view, 4> loss_verdict_names{"unconfirmed", "kept", "lost", "reverted"};
constexpr std::string_view lost_writes_version = "version 1";

std::optional<LostWrites> parse_loss_event(std::string_view line) {
    const std::vector<std::string_view> words = split(line, ' ');
    if (words.size() < 7) return std::nullopt;
    const std::optional<int64_t> at = parse_rfc3339(words[0]);
    const auto* verdict = std::ranges::find(loss_verdict_names, words[3]);
    if (!at || rfc3339(*at) != words[0] || verdict == loss_verdict_names.end()) return std::nullopt;
    const auto amount = [&](size_t index) { return std::max<int64_t>(parse_int(words[index]).value_or(0), 0); };
    return LostWrites{.at = *at,
                      .from = std::string(words[1]),
                      .to = std::string(words[2]),
                      .verdict = static_cast<LostWrites::Verdict>(verdict - loss_verdict_names.begin()),
                      .bytes = amount(4),
                      .keys = amount(5),
                      .writes = amount(6),
                      .since = words.size() > 7 ? parse_rfc3339(words[7]).value_or(0) : 0};
}

std::string describe_lost_amount(const LostWrites& event) {
    std::vector<std::string> amounts;
    if (event.writes > 0) amounts.push_back(counted(event.writes, "write"));
    if (event.keys > 0 && event.writes == 0) amounts.push_back(counted(event.keys, "key"));
    if (event.bytes > 0)
        amounts.push_back(human_bytes(static_cast<uint64_t>(event.bytes)) + " of the replication stream");
    return amounts.empty() ? "an unknown amount" : fmt::format("at least {}", fmt::join(amounts, ", and "));
}

}  // namespace

void add_evidence(std::vector<LostWrites>& events, const LostWrites& evidence) {
    constexpr size_t most_events = 10;
    const auto known = std::ranges::find(events, evidence.at, &LostWrites::at);
    if (known == events.end()) {
        events.push_back(evidence);
        if (events.size() > most_events) events.erase(events.begin());
        return;
    }
    known->verdict = std::max(known->verdict, evidence.verdict);
    known->bytes = std::max(known->bytes, evidence.bytes);
    known->keys = std::max(known->keys, evidence.keys);
    known->writes = std::max(known->writes, evidence.writes);
}

std::string lost_writes_text(const std::vector<LostWrites>& events) {
    if (events.empty()) return {};
    std::string text(lost_writes_version);
    for (const LostWrites& event : events) {
        const std::string_view verdict = loss_verdict_names.at(static_cast<size_t>(event.verdict));
        text += fmt::format("\n{} {} {} {} {} {} {}", rfc3339(event.at), event.from, event.to, verdict, event.bytes,
                            event.keys, event.writes);
        if (event.since > 0) text += " " + rfc3339(event.since);
    }
    return text;
}

std::vector<LostWrites> parse_lost_writes(std::string_view text) {
    std::vector<LostWrites> events;
    const std::vector<std::string_view> lines = split(text, '\n');
    if (lines.empty() || trim(lines.front()) != lost_writes_version) return events;
    for (const std::string_view line : lines)
        if (const std::optional<LostWrites> event = parse_loss_event(trim(line))) add_evidence(events, *event);
    return events;
}

std::string describe(const LostWrites& event) {
    const std::string from = printable(event.from), to = printable(event.to);
    const std::string what = from == to ? from + " restarted" : fmt::format("{} replaced {}", to, from);
    switch (event.verdict) {
        case LostWrites::Verdict::unconfirmed:
            return fmt::format("{} at {}; it is unknown whether the last writes that {} had accepted were kept", what,
                               rfc3339(event.at), from);
        case LostWrites::Verdict::kept:
            return fmt::format("{} with every write that the guard knows of", what);
        case LostWrites::Verdict::reverted:
            return fmt::format(
                "any writes that only {0} had since {1} were lost: a restart has undone that failover, and "
                "{0} has copied the data of {2}",
                from, rfc3339(event.since), to);
        case LostWrites::Verdict::lost:
            break;
    }
    return fmt::format("acknowledged writes were lost when {} at {}: {}", what, rfc3339(event.at),
                       describe_lost_amount(event));
}

}  // namespace redisctl::model
