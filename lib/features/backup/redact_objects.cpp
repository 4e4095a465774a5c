#include "backup/redact_objects.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "base/sha256.h"
#include "base/text.h"
#include "kube/json_fields.h"
#include "redis/password_places.h"
#include "redis/sensitive.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cctype>
#include <map>
#include <utility>

namespace redisctl {

namespace {

using nlohmann::json;

constexpr const char* hidden_annotation = "redisctl.io/hidden";

std::string kind_and_name(const json& object) {
    return text_at(object, "kind") + " " + text_at(kube::member(object, "metadata"), "name");
}

bool is_word_character(std::string_view text, size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
}

// The password as it is, and as JSON, HAProxy, a shell or base64 would write it.
std::set<std::string> spellings_of(std::string_view password) {
    const auto escaped = [&](std::string_view special, const auto& escape) {
        std::string text;
        for (const char c : password) text += special.find(c) == special.npos ? std::string(1, c) : escape(c);
        return text;
    };
    const auto backslash = [](char c) { return std::string{'\\', c}; };
    const auto json_of_go = [&](char c) {
        return c == '"' || c == '\\' ? backslash(c) : fmt::format("\\u{:04x}", int{c});
    };
    return {std::string(password),
            escaped(R"("\)", backslash),
            escaped(R"("\&<>)", json_of_go),
            escaped(R"( #\)", backslash),
            escaped(R"( "#$&'()*;<>?\`|)", backslash),
            base64_encode(password)};
}

// The length of `password` at the start of `text`, 0 if it is not there. Encoders of URLs differ in which bytes they
// escape and in the case of the digits, so each byte may be either literal or percent-encoded.
size_t matched_length(std::string_view text, std::string_view password) {
    if (text.starts_with(password)) return password.size();
    size_t at = 0;
    for (const char c : password) {
        if (at == text.size()) return 0;
        if (text[at] == '%' && lower(text.substr(at, 3)) == fmt::format("%{:02x}", static_cast<unsigned char>(c)))
            at += 3;
        else if (text[at] == c || (c == ' ' && text[at] == '+'))
            at++;
        else
            return 0;
    }
    return at;
}

class Redactor {
  public:
    explicit Redactor(PasswordsInUse in_use) : in_use_(std::move(in_use)) {}

    // A Secret's values are taken first, so that they are found in the other objects.
    void add(json& object) {
        if (text_at(object, "kind") == "Secret") strip_secret(object);
        collect(object, object, {});
    }

    std::set<std::string> redact() {
        std::set<std::string> doubtful;
        for (Text& text : texts_)
            std::erase_if(text.places, [&](auto& place) { return !judge(text, place, doubtful); });
        std::map<json*, int64_t> counts;
        std::set<std::string> spellings;
        for (const Secret& known : in_use_.values)
            if (is_distinctive(known.reveal())) spellings.merge(spellings_of(known.reveal()));
        for (Text& text : texts_) counts[text.object] += hide(text, spellings);
        for (const auto& [object, count] : counts)
            if (count > 0 && text_at(*object, "kind") != "Secret")
                (*object)["metadata"]["annotations"][hidden_annotation] = fmt::format("{} passwords", count);
        return doubtful;
    }

  private:
    struct Text {
        json* object;
        std::string* value;
        std::vector<PasswordPlace> places;
    };

    void strip_secret(json& secret) {
        std::vector<std::string> keys;
        for (const auto& [key, encoded] : kube::texts_by_name_at(secret, "data")) {
            keys.push_back(key);
            const std::string value(trim(base64_decode(encoded).value_or("")));
            if (redis::is_secret_parameter(key) || is_in_use(value)) in_use_.values.emplace_back(value);
        }
        secret.erase("data");
        if (!keys.empty())
            secret["metadata"]["annotations"][hidden_annotation] = fmt::format("{}", fmt::join(keys, ","));
    }

    // `name`: of the field or variable that has this value. `before`: the preceding words of its command line.
    void collect_text(json& object, std::string& value, const std::string& name, const std::string& before = {}) {
        if (name == "name" || name == "image" || name == "namespace" || name == "key") names_.insert(value);
        substituted_.merge(substituted_words(value));
        Text text{&object, &value, {}};
        if (redis::is_secret_parameter(name)) text.places.push_back({0, value.size(), PasswordPlace::Kind::certain});
        for (PasswordPlace place : password_places(before + value)) {
            if (place.begin < before.size()) continue;
            place.begin -= before.size();
            if (place.begin == 0) place.size = value.size();  // a whole argument, blanks included
            const bool is_acl_argument = place.begin == 1 && (value.starts_with('>') || value.starts_with('<'));
            if (is_acl_argument) place.size = value.size() - 1;
            text.places.push_back(place);
        }
        texts_.push_back(std::move(text));
    }

    void collect(json& object, json& value, const std::string& name) {
        if (value.is_string()) return collect_text(object, value.get_ref<std::string&>(), name);
        if (value.is_object()) {
            const bool is_metadata = name == "labels" || name == "annotations" || name == "matchLabels";
            for (const auto& field : value.items())
                collect(object, field.value(),
                        is_metadata              ? std::string()
                        : field.key() == "value" ? text_at(value, "name")
                                                 : field.key());
        }
        if (!value.is_array()) return;
        std::string before;
        for (json& element : value) {
            if (!element.is_string() || (name != "command" && name != "args")) {
                collect(object, element, {});
                continue;
            }
            auto& word = element.get_ref<std::string&>();
            const bool is_script = word.find_first_of(" \n") != std::string::npos && before.ends_with("c ");
            collect_text(object, word, {}, is_script ? std::string() : before);
            before = is_script || word.empty() ? std::string() : before.append(word).append(" ");
            if (before.size() > password_context_size) before.erase(0, before.size() - password_context_size);
        }
    }

    bool is_in_use(std::string_view value) const {
        return std::ranges::count(in_use_.values, value, &Secret::reveal) > 0 ||
               in_use_.hashes.contains(sha256_of(value));
    }

    // Whether the place holds a secret. It grows to a known password that goes on after a blank or a semicolon.
    bool judge(const Text& text, PasswordPlace& place, std::set<std::string>& doubtful) {
        const std::string_view rest = std::string_view(*text.value).substr(place.begin);
        for (const Secret& known : in_use_.values)
            if (rest.starts_with(known.reveal())) place.size = std::max(place.size, known.reveal().size());
        const std::string_view value = rest.substr(0, place.size);
        if (value.empty()) return false;
        if (is_in_use(value)) {
            if (std::ranges::count(in_use_.values, value, &Secret::reveal) == 0)
                in_use_.values.emplace_back(std::string(value));
            return true;
        }
        if (!holds_password(*text.value, place)) return false;
        const std::string word(value);
        if (names_.contains(word)) return false;  // REDIS_SECRET=NAME is a reference
        if (substituted_.contains(word)) return false;
        // An unused password may be the next one, or the previous one. But a script in the image may replace a
        // placeholder, and a restore without it would make (hidden) the password.
        const bool is_unused_directive = place.kind == PasswordPlace::Kind::directive && in_use_.complete;
        if (!is_unused_directive || !looks_like_placeholder(value)) return true;
        doubtful.insert(kind_and_name(*text.object));
        return false;
    }

    // A password such as "redis" also occurs by chance, so it is hidden only in a password's place.
    bool is_distinctive(std::string_view password) const {
        const auto is_letter = [](unsigned char c) { return std::isalpha(c) != 0; };
        const bool is_mixed = std::ranges::any_of(password, is_letter) && !std::ranges::all_of(password, is_letter);
        return password.size() >= (is_mixed ? 4U : 12U) &&
               std::ranges::none_of(names_, [&](const std::string& name) { return name.find(password) != name.npos; });
    }

    static int64_t hide(Text& text, const std::set<std::string>& spellings) {
        std::string& value = *text.value;
        for (const std::string& password : spellings)
            for (size_t at = 0; at < value.size(); at++) {
                const size_t size = matched_length(std::string_view(value).substr(at), password);
                const bool is_whole = !is_word_character(value, at - 1) && !is_word_character(value, at + size);
                if (size > 0 && (is_whole || password.size() >= 12)) text.places.push_back({at, size});
            }
        std::ranges::sort(text.places, {}, &PasswordPlace::begin);
        std::string redacted;
        size_t done = 0;
        int64_t count = 0;
        for (const PasswordPlace& place : text.places) {
            if (place.begin >= done) {
                redacted.append(value, done, place.begin - done).append(redis::hidden);
                count++;
            }
            done = std::max(done, place.begin + place.size);
        }
        value = redacted + value.substr(done);
        return count;
    }

    PasswordsInUse in_use_;
    std::vector<Text> texts_;
    std::set<std::string> names_;        // of objects, keys and images
    std::set<std::string> substituted_;  // by any script
};

}  // namespace

std::set<std::string> hide_passwords(const std::vector<json*>& objects, PasswordsInUse in_use) {
    Redactor redactor(std::move(in_use));
    for (json* object : objects) redactor.add(*object);
    return redactor.redact();
}

std::vector<std::string> redacted_objects(std::string_view list) {
    const json parsed = parse_json<json>(list);
    std::vector<std::string> names;
    for (const json& object : kube::list_at(parsed, "items"))
        if (kube::member(kube::member(object, "metadata"), "annotations").contains(hidden_annotation))
            names.push_back(printable(kind_and_name(object)));
    return names;
}

}  // namespace redisctl
