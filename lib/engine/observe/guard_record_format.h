// The stored form of a guard's record: JSON with a format version.
#pragma once

#include "model/guard_record.h"

#include <optional>
#include <string>
#include <string_view>

namespace redisctl::observe {

std::string guard_record_text(const model::GuardRecord& record);

// nullopt for damaged text, and for a version that this program does not know. Unknown fields are ignored.
std::optional<model::GuardRecord> parse_guard_record(std::string_view text);

}  // namespace redisctl::observe
