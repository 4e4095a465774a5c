#include "changes/plan/lock_note.h"

#include "base/json_parse.h"

#include <nlohmann/json.hpp>

#include <utility>

namespace redisctl::changes {

std::string lock_note_for(const Plan& plan, const std::string& operation) {
    nlohmann::ordered_json whole = to_json(plan);
    whole.erase("instead");  // an annotation holds 256 KiB
    return nlohmann::ordered_json{{"operation", operation}, {"plan", std::move(whole)}}.dump();
}

Result<std::optional<LockNote>> read_lock_note(const std::string& text) {
    const auto note = parse_json(text);
    if (!note.is_object() || !note.contains("plan") || !note.contains("operation") || !note["operation"].is_string())
        return std::nullopt;
    TRY_ASSIGN(Plan plan, plan_from_json(note["plan"]));
    return LockNote{note["operation"], std::move(plan)};
}

std::optional<LockNote> find_lock_note(const std::string& text) {
    return read_lock_note(text).value_or(std::nullopt);
}

}  // namespace redisctl::changes
