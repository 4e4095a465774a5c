// Which words of Redis' commands and configuration are passwords, so that no output ever holds one.
#pragma once

#include "redis/codec.h"

#include <string_view>

namespace redisctl::redis {

// What stands in a password's place.
constexpr std::string_view hidden = "(hidden)";

// Whether a setting, variable, option or field holds a secret, judged by the form of its name, so that those of later
// releases and of modules count too: requirepass, tls-alt-key-file-pass, ldap.search_bind_passwd, REDISCLI_AUTH. Not a
// name that says where the secret is (…_FILE, …Name) or whether there is one (ALLOW_EMPTY_PASSWORD).
// This covers SENSITIVE_CONFIG in src/config.c of Redis 8.12 and Valkey 9.2, except masteruser: a user's name is shown.
bool is_secret_parameter(std::string_view name);

// The command as it may be shown: AUTH, HELLO, ACL SETUSER, MIGRATE, CLUSTER MIGRATESLOTS, CONFIG SET, SENTINEL SET and
// MODULE LOAD with their passwords hidden. Redis itself logs some of them so from 6.2 on, older ones in full.
Request without_secrets(Request command);

}  // namespace redisctl::redis
