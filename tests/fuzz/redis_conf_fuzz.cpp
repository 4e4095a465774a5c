// redis.conf, from a ConfigMap or a backup → its directives and the places of its passwords.
#include "redis/config_file.h"
#include "redis/directives.h"
#include "redis/password_places.h"

#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>
#include <vector>

using namespace redisctl;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view text(reinterpret_cast<const char*>(data), size);
    for (const auto& [name, value] : redis::directives_of_file(text)) (void)redis::runs_with(name, "100", value);
    (void)redis::directives_of_command({"sh", "-c", std::string(text)});
    (void)substituted_words(text);
    for (const PasswordPlace& place : password_places(text)) {
        if (place.begin > size || place.size > size - place.begin) std::abort();
        (void)holds_password(text, place);
    }
    if (redis::unquoted_words(redis::config_word(text)) != std::vector{std::string(text)}) std::abort();
    return 0;
}
