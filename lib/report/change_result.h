// The document of `-o result`: what a changing command or a backup has done, in one shape.
#pragma once

#include "base/exit_code.h"
#include "output/document.h"

#include <nlohmann/json_fwd.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

struct FinishedCommand {
    std::string_view name;  // empty if the command line could not be parsed
    ExitCode exit_code = ExitCode::ok;
    bool is_dry_run = false;
    std::vector<output::ErrorItem> warnings = {};  // output::Messages::warnings()
    std::vector<std::string> notes = {};           // output::Messages::plan_notes()
};

// `documents` is the array of what --json would have printed, without the events.
nlohmann::ordered_json change_result(const FinishedCommand& command, const nlohmann::ordered_json& documents);

}  // namespace redisctl
