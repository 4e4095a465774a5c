#include "drill/verdict.h"

#include "base/text.h"

#include <algorithm>
#include <iterator>

namespace redisctl::drill {

namespace {

constexpr Millis lost_after{1'000};
// A tolerance, because the maximum gap grows slightly with the number of samples.
constexpr Millis chance{50};

struct Gap {
    Millis length{0};
    std::optional<TimePoint> ended = {};  // nullopt: not yet
};

// The longest gap that ends with a reply in (from, until], or is still open at `until`.
Gap longest_gap(const std::vector<TimePoint>& times, TimePoint from, TimePoint until) {
    auto next = std::ranges::upper_bound(times, from);
    TimePoint before = next == times.begin() ? from : *std::prev(next);
    Gap longest;
    const auto weigh = [&](TimePoint end, std::optional<TimePoint> answer) {
        const auto length = std::chrono::duration_cast<Millis>(end - before);
        if (length > longest.length) longest = {length, answer};
    };
    for (; next != times.end() && *next <= until; before = *next++) weigh(*next, *next);
    weigh(until, std::nullopt);
    return longest;
}

// Ignores a gap within the baseline jitter of the machine and the network.
Gap unusual_gap(const std::vector<TimePoint>& times, TimePoint from, TimePoint until) {
    const Millis usual =
        times.empty() || times.front() >= from ? Millis(0) : longest_gap(times, times.front(), from).length;
    const Gap gap = longest_gap(times, from, until);
    return gap.length > usual + std::min(usual, chance) ? gap : Gap{};
}

}  // namespace

Millis away(const Answers& answers, TimePoint from, TimePoint until) {
    return unusual_gap(answers.times, from, until).length;
}

std::optional<TimePoint> back_at(const Answers& answers, TimePoint from, TimePoint until) {
    return unusual_gap(answers.times, from, until).ended;
}

bool is_lost(const Answers& answers, TimePoint until) {
    return answers.times.empty() || until - answers.times.back() > lost_after;
}

int64_t missing(const std::vector<int64_t>& acknowledged, const std::set<int64_t>& there) {
    return std::ranges::count_if(acknowledged, [&](int64_t one) { return !there.contains(one); });
}

Millis two_masters(const std::vector<RoleSeen>& seen, TimePoint until) {
    std::map<std::string, std::string> now;
    std::chrono::nanoseconds sum{0};
    for (size_t i = 0; i < seen.size(); i++) {
        now[seen[i].node] = seen[i].role;
        const auto masters = std::ranges::count_if(now, [](const auto& one) { return one.second == "master"; });
        if (masters > 1) sum += (i + 1 < seen.size() ? seen[i + 1].at : until) - seen[i].at;
    }
    return std::chrono::duration_cast<Millis>(sum);
}

std::optional<TimePoint> masterless_since(const std::vector<RoleSeen>& seen) {
    std::set<std::string> masters;
    std::optional<TimePoint> since;
    for (const RoleSeen& one : seen) {
        if (one.role == "master") {
            masters.insert(one.node);
            since.reset();
        } else if (masters.erase(one.node) > 0 && masters.empty()) {
            since = one.at;
        }
    }
    return since;
}

bool Expectation::holds(int64_t value) const {
    return is == Is::less ? value < limit : is == Is::at_most ? value <= limit : value == limit;
}

std::optional<Expectation> read_expectation(const std::string& text) {
    using About = Expectation::About;
    using Is = Expectation::Is;
    static const std::map<std::string, About> names{
        {"away", About::away}, {"readsaway", About::reads_away}, {"lost", About::lost}};
    const size_t sign = text.find_first_of("<=");
    const auto about = names.find(lower(text.substr(0, sign)));
    if (sign == std::string::npos || about == names.end()) return std::nullopt;
    const Is is = text[sign] == '=' ? Is::equal : text[sign + 1] == '=' ? Is::at_most : Is::less;
    const std::string value = text.substr(sign + (is == Is::at_most ? 2 : 1));
    const int64_t limit = about->second == About::lost ? parse_int(value).value_or(-1)
                                                       : parse_duration(value).value_or(Millis(-1)).count();
    if (limit < 0) return std::nullopt;
    return Expectation{about->second, is, limit, text};
}

}  // namespace redisctl::drill
