#include "observe/members/heard_sentinels.h"

#include "base/text.h"
#include "fleet/subscription.h"
#include "observe/members/reported_nodes.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::observe {

namespace {

constexpr Millis next_hello{2'500}, hear_again{20};  // each says hello every 2 s (redis src/sentinel.c)

}  // namespace

Result<void> hear_hellos(Context& context, const std::vector<const fleet::Node*>& nodes,
                         const std::function<bool(size_t, const redis::SentinelHello&)>& take) {
    std::vector<std::unique_ptr<fleet::Subscription>> lines;
    lines.reserve(nodes.size());
    for (const fleet::Node* node : nodes) lines.push_back(context.fleet().subscribe(*node));
    const auto listens = [](const auto& line) { return line && !line->ended(); };
    for (const Deadline end = Deadline::after(next_hello); !end.passed() && std::ranges::any_of(lines, listens);) {
        TRY(context.loop().pause(Deadline::after(hear_again)));
        for (size_t i = 0; i < lines.size(); i++) {
            if (!lines[i]) continue;
            bool more = true;
            for (const fleet::Told& message : lines[i]->take())
                if (const auto hello = redis::read_hello(message.channel, message.message); hello && more)
                    more = take(i, *hello);
            if (!more) lines[i].reset();
        }
    }
    return {};
}

Error wrong_master_name(const fleet::Node& node, const std::string& given, const std::string& actual) {
    return {ErrorCode::not_found,
            fmt::format("{} does not belong to {}", node.name, printable(given)),
            fmt::format("its Sentinels monitor it under the name {}", printable(actual)),
            Hint::again("--master-name", actual),
            {}};
}

Result<bool> hear_sentinels(Context& context, const std::vector<const fleet::Node*>& nodes,
                            const std::vector<fleet::Node>& known) {
    std::vector<net::HostPort> heard;
    std::set<std::pair<size_t, std::string>> names;  // by the index of the node
    TRY(hear_hellos(context, nodes, [&](size_t i, const redis::SentinelHello& hello) {
        const net::HostPort at = as_we_see(hello.sentinel.host, hello.sentinel.port, *nodes[i]);
        const auto is_it = [&](const fleet::Node& one) {
            return known_as(one, at) || (!one.pod.empty() && at.host.starts_with(one.pod + "."));
        };
        names.emplace(i, hello.master_name);
        if (std::ranges::any_of(known, is_it)) return true;
        context.known_hosts().add_reported(at, *nodes[i]);
        if (std::ranges::find(heard, at) == heard.end()) heard.push_back(at);
        return true;
    }));
    if (heard.empty()) return false;

    // Sentinels may monitor several masters, so only a name that they use for these nodes identifies the instance.
    const std::string& given = context.globals().master_name;
    const auto is_given = [&](const auto& entry) { return given.empty() || entry.second == given; };
    const auto name = std::ranges::find_if(names, is_given);
    if (name == names.end()) {
        const auto& [index, actual] = *names.begin();
        return fail(wrong_master_name(*nodes[index], given, actual));
    }
    const std::string& master_name = name->second;
    context.messages().note(fmt::format(
        "found Sentinels that monitor this master under the name {}: {}", master_name,
        net::to_string(heard.front()) + (heard.size() > 1 ? fmt::format(" and {} more", heard.size() - 1) : "")));
    context.add_sentinels(std::move(heard), master_name);
    return true;
}

}  // namespace redisctl::observe
