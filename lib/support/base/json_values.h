// JSON of what may be missing: null, never an empty text and never 0. And fields of JSON that others wrote, or a disk
// damaged: what is missing or of another type is empty, nothing throws.
#pragma once

#include "base/text.h"

#include <nlohmann/json.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

using Json = nlohmann::ordered_json;

// An empty string becomes null.
inline Json text_or_null(std::string_view value) {
    return value.empty() ? Json(nullptr) : Json(value);
}

// A key or value of Redis. JSON and YAML strings cannot hold other bytes than UTF-8, so those become {"base64": …}.
inline Json bytes_json(std::string_view bytes) {
    if (valid_utf8(bytes) == bytes) return bytes;
    return {{"base64", base64_encode(bytes)}};
}

inline Json bytes_json(const std::vector<std::string>& list) {
    Json array = Json::array();
    for (const std::string& bytes : list) array.push_back(bytes_json(bytes));
    return array;
}

template <class T>
Json value_or_null(const std::optional<T>& value) {
    return value ? Json(*value) : Json(nullptr);
}

template <class Object>
std::string text_at(const Object& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->template get<std::string>() : std::string();
}

template <class Object>
int64_t integer_at(const Object& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_number_integer() ? found->template get<int64_t>() : 0;
}

}  // namespace redisctl
