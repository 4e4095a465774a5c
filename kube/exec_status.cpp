#include "kube/exec_status.h"

#include "base/json_parse.h"
#include "base/reasons.h"
#include "base/text.h"
#include "kube/json_fields.h"

#include <nlohmann/json.hpp>

#include <string>

namespace redisctl::kube {

using nlohmann::json;

Result<int> read_exec_status(std::string_view text) {
    constexpr size_t max_bytes = 64u << 10;
    const json status = text.size() > max_bytes ? json() : parse_json<json>(text);
    const std::string outcome = text_at(status, "status");
    if (outcome == "Success") return 0;
    if (outcome != "Failure")
        return fail(ErrorCode::protocol, "the API server did not report the command's exit status",
                    printable(text.substr(0, 80)));
    for (const json& cause : list_at(member(status, "details"), "causes"))
        if (text_at(cause, "reason") == "ExitCode")
            if (const auto code = parse_int(text_at(cause, "message")); code && *code >= 0 && *code <= 255)
                return static_cast<int>(*code);
    const std::string said = printable(text_at(status, "message"));
    const auto has = [&](std::string_view part) { return said.find(part) != std::string::npos; };
    // The words of runc and crun: the runtime has no code for it.
    if (has("executable file not found") || has("no such file or directory") || has("not found in $PATH"))
        return fail(
            {ErrorCode::not_found, "the container does not have this program", said, "", reasons::no_such_program});
    if (has("permission denied") || has("Permission denied"))
        return fail(
            {ErrorCode::forbidden, "the container is not allowed to run this program", said, "", "NOT_EXECUTABLE"});
    return fail(Error{ErrorCode::server, "the command could not be run", said, {}, text_at(status, "reason")});
}

}  // namespace redisctl::kube
