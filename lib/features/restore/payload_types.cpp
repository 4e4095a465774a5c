#include "restore/payload_types.h"

#include "redis/rdb_types.h"

#include <algorithm>
#include <optional>

namespace redisctl {

namespace {

constexpr int redis_field_expiry_format = 12, last_redis_format = redis::first_valkey_format - 1;

class TypeSupport {
  public:
    // A release that is not known here is a later one.
    explicit TypeSupport(const redis::Release& server)
        : is_valkey_(server.server == "valkey"), format_(redis::rdb_version_of(server).value_or(INT32_MAX)) {}

    // nullopt: the value is sent as it is.
    std::optional<uint8_t> conversion_of(uint8_t type) const {
        const bool is_too_new = format_ < redis::oldest_format_with(type, last_redis_format);
        if (redis::is_newer_stream(type) && (is_valkey_ || is_too_new)) return redis::rdb_type::stream;
        const uint8_t own_hash = is_valkey_ ? redis::rdb_type::valkey_expiring_hash : redis::rdb_type::expiring_hash;
        const bool is_foreign = is_valkey_ != (type == redis::rdb_type::valkey_expiring_hash);
        if (redis::is_expiring_hash(type) && is_foreign && format_ >= field_expiry_format()) return own_hash;
        return std::nullopt;
    }

    int field_expiry_format() const { return is_valkey_ ? redis::first_valkey_format : redis_field_expiry_format; }

    // Valkey accepts any format with `rdb-version-check relaxed`, and its own formats are higher than those of Redis.
    bool lacks(uint8_t type, int file_format) const {
        const bool is_from_redis = file_format < redis::first_valkey_format;
        return is_valkey_ && type > redis::last_common_type && (is_from_redis || format_ < redis::first_valkey_format);
    }

  private:
    bool is_valkey_;
    int format_;
};

}  // namespace

PayloadTypes payload_types(const FileTypes& types, int file_format, const redis::Release& server) {
    const TypeSupport support(server);
    PayloadTypes payloads;
    int hash_format = 0;
    for (const auto& [type, keys] : types.keys) {
        std::optional<uint8_t> converted = support.conversion_of(type);
        if (redis::is_newer_stream(type) && types.has_unreadable_stream) converted.reset();
        if (converted) payloads.converted[type] = *converted;
        if (converted && redis::is_expiring_hash(type)) {
            hash_format = support.field_expiry_format();
        } else if (converted.value_or(type) > payloads.newest) {
            payloads.newest = converted.value_or(type);
            payloads.key_of_newest = keys.first;
        }
    }
    payloads.format = std::max(hash_format, redis::oldest_format_with(payloads.newest, file_format));
    payloads.lacks_newest = support.lacks(payloads.newest, file_format);
    return payloads;
}

}  // namespace redisctl
