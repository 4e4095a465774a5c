#include "drill/verdict.h"

#include "base/text.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <string_view>
#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis lost_after{1'000};
// The longest time of many is a little longer each time that one looks.
constexpr Millis chance{50};

// Between two answers, of which the second is in the span; or until its end.
Millis longest_gap(const std::vector<TimePoint>& times, TimePoint from, TimePoint until) {
    auto next = std::ranges::upper_bound(times, from);
    TimePoint before = next == times.begin() ? from : *std::prev(next);
    std::chrono::nanoseconds longest{0};
    for (; next != times.end() && *next <= until; before = *next++) longest = std::max(longest, *next - before);
    return std::chrono::duration_cast<Millis>(std::max(longest, until - before));
}

}  // namespace

Millis away(const Answers& answers, TimePoint from, TimePoint until) {
    // What the machine and the network do at any time is nobody's fault.
    const Millis usual = answers.times.empty() || answers.times.front() >= from
                             ? Millis(0)
                             : longest_gap(answers.times, answers.times.front(), from);
    const Millis gap = longest_gap(answers.times, from, until);
    return gap > usual + std::min(usual, chance) ? gap : Millis(0);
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

bool Expectation::holds(int64_t value) const {
    return is == Is::less ? value < limit : is == Is::at_most ? value <= limit : value == limit;
}

std::optional<Expectation> read_expectation(const std::string& text) {
    using About = Expectation::About;
    using Is = Expectation::Is;
    constexpr std::array<std::pair<std::string_view, About>, 3> names{
        {{"away", About::away}, {"readsaway", About::reads_away}, {"lost", About::lost}}};
    constexpr std::array<std::pair<std::string_view, Is>, 3> signs{
        {{"<=", Is::at_most}, {"<", Is::less}, {"=", Is::equal}}};
    const size_t sign = text.find_first_of("<=");
    if (sign == std::string::npos) return std::nullopt;
    Expectation expectation;
    expectation.text = text;
    const std::string name = lower(text.substr(0, sign));
    const auto about = std::ranges::find(names, name, &std::pair<std::string_view, About>::first);
    const std::string_view rest = std::string_view(text).substr(sign);
    const auto is = std::ranges::find_if(signs, [&](const auto& one) { return rest.starts_with(one.first); });
    if (about == names.end() || is == signs.end()) return std::nullopt;
    expectation.about = about->second;
    expectation.is = is->second;
    const std::string value(rest.substr(is->first.size()));
    if (expectation.about == About::lost) {
        const std::optional<int64_t> number = parse_int(value);
        if (!number || *number < 0) return std::nullopt;
        expectation.limit = *number;
    } else {
        const Result<Millis> time = parse_duration(value);
        if (!time) return std::nullopt;
        expectation.limit = time->count();
    }
    return expectation;
}

}  // namespace redisctl::drill
