// The values of Error::reason that code tests for. JSON documents show them, so their spelling must not change.
#pragma once

namespace redisctl::reasons {

inline constexpr const char* busy = "BUSY";
inline constexpr const char* certificate = "CERTIFICATE";
inline constexpr const char* closed = "CLOSED";
inline constexpr const char* connect_timeout = "CONNECT_TIMEOUT";
inline constexpr const char* damaged = "DAMAGED";
inline constexpr const char* denied = "DENIED";
inline constexpr const char* diagnostic_mode = "DIAGNOSTIC_MODE";
inline constexpr const char* diverged = "DIVERGED";
inline constexpr const char* gone = "GONE";
inline constexpr const char* keys_missing = "KEYS_MISSING";
inline constexpr const char* loading = "LOADING";
inline constexpr const char* locked = "LOCKED";
inline constexpr const char* lock_lost = "LOCK_LOST";
inline constexpr const char* max_clients = "MAX_CLIENTS";
inline constexpr const char* misconf = "MISCONF";
inline constexpr const char* missing = "MISSING";
inline constexpr const char* node_silent = "NODE_SILENT";
inline constexpr const char* noperm = "NOPERM";
inline constexpr const char* not_kubernetes = "NOT_KUBERNETES";
inline constexpr const char* not_running = "NOT_RUNNING";
inline constexpr const char* no_answer = "NO_ANSWER";
inline constexpr const char* no_kubeconfig = "NO_KUBECONFIG";
inline constexpr const char* no_password_set = "NO_PASSWORD_SET";
inline constexpr const char* no_space = "NO_SPACE";
inline constexpr const char* no_such_program = "NO_SUCH_PROGRAM";
inline constexpr const char* old_master_away = "OLD_MASTER_AWAY";
inline constexpr const char* oom = "OOM";
inline constexpr const char* patch_test = "PATCH_TEST";
inline constexpr const char* port_in_use = "PORT_IN_USE";
inline constexpr const char* port_refused = "PORT_REFUSED";
inline constexpr const char* rdb_checksum = "RDB_CHECKSUM";
inline constexpr const char* readonly = "READONLY";
inline constexpr const char* refused_keys = "REFUSED_KEYS";
inline constexpr const char* tls = "TLS";
inline constexpr const char* two_masters = "TWO_MASTERS";
// A request may or may not have been applied. The error's code says what broke.
inline constexpr const char* uncertain = "UNCERTAIN";
inline constexpr const char* unknown_command = "UNKNOWN_COMMAND";
inline constexpr const char* unknown_config_key = "UNKNOWN_CONFIG_KEY";
inline constexpr const char* unrelated = "UNRELATED";
inline constexpr const char* wrong_passphrase = "WRONG_PASSPHRASE";
inline constexpr const char* wrongpass = "WRONGPASS";

}  // namespace redisctl::reasons
