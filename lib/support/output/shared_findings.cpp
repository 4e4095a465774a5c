#include "output/shared_findings.h"

#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <tuple>

namespace redisctl::output {

namespace {

std::string_view name_without_namespace(const Finding& finding) {
    return std::string_view(finding.instance).substr(finding.instance.find('/') + 1);
}

// The message without the words that have a digit or an instance's name: pods, Services, addresses and sizes.
// A name can also be an ordinary word, such as "cache", so each message loses the names of all instances.
std::string shared_wording(const Finding& finding, const std::set<std::string_view>& names) {
    const std::string prefix = fmt::format("{}-", name_without_namespace(finding));
    std::vector<std::string_view> words = split(finding.message, ' ');
    std::erase_if(words, [&](std::string_view word) {
        const bool has_digit = word.find_first_of("0123456789") != std::string_view::npos;
        return has_digit || names.contains(word) || word == finding.instance || word.starts_with(prefix);
    });
    return fmt::to_string(fmt::join(words, " "));
}

}  // namespace

std::vector<Finding> fold_shared_findings(const std::vector<Finding>& findings) {
    std::set<std::string_view> instances;
    for (const Finding& finding : findings) instances.insert(name_without_namespace(finding));

    std::vector<Finding> shown;
    std::map<std::tuple<std::string, Severity, std::string, std::string>, size_t> first_of;
    std::map<size_t, std::vector<std::string>> others;
    for (const Finding& finding : findings) {
        const std::tuple key{finding.code, finding.severity, finding.hint_command, shared_wording(finding, instances)};
        const auto [first, is_new] = first_of.try_emplace(key, shown.size());
        if (is_new || finding.instance.empty() || shown[first->second].instance == finding.instance) {
            shown.push_back(finding);
            continue;
        }
        std::vector<std::string>& names = others[first->second];
        if (std::ranges::count(names, finding.instance) == 0) names.push_back(finding.instance);
    }
    for (const auto& [index, names] : others)
        shown[index].folded.push_back(fmt::format("also in {} (-v shows each)", some_of(names)));
    return shown;
}

}  // namespace redisctl::output
