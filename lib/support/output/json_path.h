// kubectl's templates (client-go, util/jsonpath): text, {.path}, {range .path}…{end} and {"\n"}.
#pragma once

#include "base/result.h"

#include <nlohmann/json_fwd.hpp>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::output {

class JsonPath {
  public:
    // A path alone needs no braces. Errors (usage): what is wrong, and where.
    static Result<JsonPath> parse(std::string_view text);

    // Several values of one path are separated by a blank. A missing field prints nothing.
    // Errors: io, for an index out of range.
    Result<std::string> text(const nlohmann::ordered_json& document) const;
    // All that its paths lead to.
    std::vector<const nlohmann::ordered_json*> find(const nlohmann::ordered_json& document) const;

    struct Part;

  private:
    explicit JsonPath(std::shared_ptr<const std::vector<Part>> parts) : parts_(std::move(parts)) {}

    std::shared_ptr<const std::vector<Part>> parts_;
};

// A string as it is; all else as JSON on one line, with sorted keys as in kubectl.
std::string value_text(const nlohmann::ordered_json& value);

}  // namespace redisctl::output
