// The JSON Schemas (2020-12) of the documents that redisctl prints: the contract, as a program can check it.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::schema {

using Members = std::vector<std::pair<std::string, nlohmann::ordered_json>>;

struct Kind {
    nlohmann::ordered_json (*item)() = nullptr;
    Members (*extra)() = nullptr;  // optional members of the envelope
    Members (*whole)() = nullptr;  // the document has no envelope, and these members
};
using Kinds = std::map<std::string_view, Kind>;

// The kinds that no command declares in Spec::documents.
Kinds library_kinds();

// The schema of one of `kinds`, with its shared pieces under $defs. Every member that a document always has is
// required, and no others are allowed.
nlohmann::ordered_json of(const Kinds& kinds, std::string_view name);

// The same as indented text.
std::string text_of(const Kinds& kinds, std::string_view name);

}  // namespace redisctl::schema
