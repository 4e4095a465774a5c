#include "backup/recording/point_in_time.h"

#include "backup_store/identity.h"
#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::backup {

namespace {

struct CoveredTimes {
    int64_t from = 0, to = 0;
};

bool is_recording(const Named& backup) {
    return backup.manifest && backup.manifest->aof && backup.manifest->aof->ended != "caught-up";
}

CoveredTimes covered_by(const Manifest& recording) {
    const std::string& from = recording.aof->from.empty() ? recording.time : recording.aof->from;
    return {parse_rfc3339(from).value_or(0), parse_rfc3339(recording.aof->time).value_or(0)};
}

bool covers_time(const Named& recording, int64_t time) {
    const CoveredTimes covered = covered_by(*recording.manifest);
    return covered.from <= time && time <= covered.to;
}

// Recordings that overlap are one period. `recordings`: the newest first.
std::string covered_times_text(const std::vector<Named>& recordings) {
    std::vector<CoveredTimes> periods;
    for (auto recording = recordings.rbegin(); recording != recordings.rend(); ++recording) {
        const CoveredTimes covered = covered_by(*recording->manifest);
        if (periods.empty() || covered.from > periods.back().to + 1)
            periods.push_back(covered);
        else
            periods.back().to = std::max(periods.back().to, covered.to);
    }
    std::vector<std::string> texts;
    texts.reserve(periods.size());
    for (const CoveredTimes& period : periods) texts.push_back(rfc3339(period.from) + " to " + rfc3339(period.to));
    return fmt::format("{}", fmt::join(texts, ", "));
}

Error not_covered_error(const std::vector<Named>& recordings, int64_t time) {
    Error error{ErrorCode::refused, fmt::format("no recording covers {}", rfc3339(time)),
                "the covered times are " + covered_times_text(recordings),
                "choose one of these times; all recordings: " + Hint("backup list"), "NOT_COVERED"};
    const auto ends_before = [&](const Named& one) { return covered_by(*one.manifest).to < time; };
    const auto previous = std::ranges::find_if(recordings, ends_before);
    if (previous == recordings.end()) return std::move(error).with_reason("BEFORE_BASE");
    const Aof& aof = *previous->manifest->aof;
    error.hint = "to restore the last recorded second before it: " + Hint::again("--until", aof.time);
    if (aof.is_open() && previous == recordings.begin())
        error.hint = "if the recorder is still running, try again in a minute; " + error.hint;
    return error;
}

}  // namespace

const Delay* delay_at(const Manifest& recording, int64_t time) {
    if (!recording.aof) return nullptr;
    for (const Delay& delay : recording.aof->delays)
        if (parse_rfc3339(delay.from) <= time && time < parse_rfc3339(delay.to)) return &delay;
    return nullptr;
}

Result<Named> recording_at(const Named& chosen, const Named& latest, int64_t time) {
    if (!chosen.manifest) return chosen;
    const auto is_candidate = [&](const Named& one) {
        return is_recording(one) && compare_origin(*one.manifest, *chosen.manifest) != Origin::other;
    };
    const auto is_exact = [&](const Named& one) {
        return is_candidate(one) && covers_time(one, time) && delay_at(*one.manifest, time) == nullptr;
    };
    TRY_ASSIGN(const std::vector<Named> found, latest_and_older(latest, is_exact, time));
    if (is_exact(found.back())) return found.back();
    for (const Named& one : found)
        if (is_candidate(one) && covers_time(one, time)) return one;
    // A backup whose manifest is unknown may be the one that covers the time.
    for (const Named& one : found) TRY(one.readable());

    TRY_ASSIGN(std::vector<Named> recordings, latest_and_older(latest, [](const Named&) { return false; }));
    const auto is_listed = [&](const Named& one) { return std::ranges::count(recordings, one.path, &Named::path) > 0; };
    for (const Named& one : found)
        if (!is_listed(one)) recordings.push_back(one);
    std::erase_if(recordings, [&](const Named& one) { return !is_candidate(one); });
    if (recordings.empty()) return chosen;
    // The copy of a single recording reports its exact first timestamp.
    if (!latest.older && time < covered_by(*chosen.manifest).from) return chosen;
    return fail(not_covered_error(recordings, time));
}

}  // namespace redisctl::backup
