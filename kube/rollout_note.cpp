#include "kube/rollout_note.h"

#include "base/json_parse.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <stdexcept>

namespace redisctl::kube {

nlohmann::ordered_json to_json(const PreviousSet& previous) {
    return {{"operation", previous.operation}, {"container", previous.container},
            {"image", previous.image},         {"strategy", parse_json(previous.strategy)},
            {"server", previous.server},       {"version", previous.version}};
}

PreviousSet previous_set(const std::string& set, const nlohmann::ordered_json& json) {
    if (!json.at("strategy").is_object()) throw std::invalid_argument("no strategy");
    const auto text = [&](const char* name) { return json.at(name).get<std::string>(); };
    return {text("operation"), set, text("container"), text("image"), json.at("strategy").dump(), text("server"),
            text("version")};
}

std::string note_of(const PreviousSet& previous) {
    return to_json(previous).dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
}

Result<PreviousSet> read_note(const std::string& set, const std::string& note) {
    try {
        const nlohmann::ordered_json json = parse_json(note);
        if (json.is_discarded()) throw std::invalid_argument(invalid_json_cause);
        return previous_set(set, json);
    } catch (const std::exception& error) {
        return fail(ErrorCode::protocol,
                    fmt::format("cannot read the annotation redisctl.io/upgrade of StatefulSet {}", set), error.what(),
                    "restore its updateStrategy manually, and remove the annotation");
    }
}

}  // namespace redisctl::kube
