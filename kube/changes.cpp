#include "kube/changes.h"

#include "base/json_parse.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "kube/request.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <array>
#include <utility>

namespace redisctl::kube {

namespace {

using nlohmann::json;

// 0 would not wait for the kubelet's word: two processes could share the pod's name.
constexpr int64_t shortest_grace = 1;

// A "test" compares two strings as JSON text (evanphx/json-patch v4, lazyNode.equal), so ours need the escapes that
// Go's encoding/json gives the stored ones.
std::string with_go_escapes(std::string_view text) {
    using Escape = std::pair<std::string_view, std::string_view>;
    constexpr auto escapes = std::to_array<Escape>(
        {{"&", R"(\u0026)"}, {"<", R"(\u003c)"}, {">", R"(\u003e)"}, {"\u2028", R"(\u2028)"}, {"\u2029", R"(\u2029)"}});
    std::string escaped;
    while (!text.empty()) {
        Escape next{text.substr(0, 1), text.substr(0, 1)};
        for (const Escape& escape : escapes)
            if (text.starts_with(escape.first)) next = escape;
        escaped += next.second;
        text.remove_prefix(next.first.size());
    }
    return escaped;
}

Result<std::string> patch_body(const std::vector<PatchOp>& ops) {
    json body = json::array();
    for (const PatchOp& op : ops) {
        json one{{"op", op.op}, {"path", op.path}};
        if (op.op == "copy") {
            one["from"] = op.value;
        } else if (op.op != "remove") {
            json value = parse_json<json>(op.value);
            if (value.is_discarded())
                return fail(ErrorCode::internal, fmt::format("the patch of {} is not valid JSON", printable(op.path)));
            one["value"] = std::move(value);
        }
        body.push_back(std::move(one));
    }
    return with_go_escapes(dumped(body));
}

}  // namespace

std::string json_pointer(const std::vector<std::string_view>& steps) {
    std::string pointer;
    for (const std::string_view step : steps) {
        pointer += '/';
        for (const char c : step) pointer += c == '~' ? "~0" : c == '/' ? "~1" : std::string(1, c);
    }
    return pointer;
}

std::string json_text(std::string_view text) {
    return dumped(text);
}

std::string json_object(const Labels& labels) {
    return dumped(labels);
}

Result<Meta> guarded_patch(Client& client, const Resource& resource, const std::string& ns, const std::string& name,
                           const std::vector<PatchOp>& ops, Deadline deadline) {
    TRY_ASSIGN(std::string body, patch_body(ops));
    return ask(client, write_question("patch", resource, ns, name, std::move(body)), deadline).and_then(parse_meta);
}

Result<void> delete_pod(Client& client, const std::string& ns, const std::string& name, const std::string& uid,
                        Deadline deadline, Grace grace) {
    json options{{"apiVersion", "v1"}, {"kind", "DeleteOptions"}, {"preconditions", {{"uid", uid}}}};
    if (grace == Grace::shortest) options["gracePeriodSeconds"] = shortest_grace;
    TRY(ask(client, write_question("delete", resource::pods, ns, name, dumped(options)), deadline));
    return {};
}

}  // namespace redisctl::kube
