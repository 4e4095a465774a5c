#include "commands/inspect/unknown_names.h"

#include "base/text.h"
#include "output/output.h"

#include <fmt/format.h>

#include <algorithm>

namespace redisctl {

namespace {

bool is_empty(const observe::AskedNode& node, size_t request) {
    const redis::Value& reply = node.replies->at(request);
    return !reply.is_error() && reply.elements.empty() && trim(reply.text).empty();
}

}  // namespace

Result<ExitCode> print_known(Context& context, output::Document document, const observe::Asked& asked,
                             const NamesAsked& wanted, ExitCode code) {
    const bool answered =
        std::ranges::any_of(asked.nodes, [](const observe::AskedNode& node) { return node.replies.has_value(); });
    std::string unknown;
    size_t count = 0;
    for (size_t i = 0; answered && i < wanted.names.size(); i++) {
        const bool is_unknown = std::ranges::all_of(
            asked.nodes, [&](const observe::AskedNode& node) { return !node.replies || is_empty(node, i); });
        if (!is_unknown) continue;
        unknown += fmt::format("{}'{}'", count == 0 ? "" : ", ", printable(wanted.names[i]));
        count++;
    }
    const std::string message =
        fmt::format("no server has the {} {}", count == 1 ? wanted.one : wanted.several, unknown);
    const bool nothing_else = count > 0 && count == wanted.names.size() && code == ExitCode::ok;
    if (nothing_else)
        document.add_error({"", "", Error{ErrorCode::not_found, message, {}, "to show all: " + wanted.all, {}}});
    TRY(context.output().print(document));
    if (count > 0 && !nothing_else) context.output().note(message);
    return nothing_else ? ExitCode::not_found : code;
}

}  // namespace redisctl
