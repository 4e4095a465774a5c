#include "observe/info_fields.h"

namespace redisctl::observe {

std::vector<redis::Request> info_requests(const std::vector<std::string_view>& sections) {
    std::vector<redis::Request> requests{{"INFO", "replication"}};
    for (const std::string_view section : sections) requests.push_back({"INFO", std::string(section)});
    return requests;
}

Result<redis::InfoFields> info_of(const Result<std::vector<redis::Value>>& replies,
                                  const std::vector<std::string_view>& sections) {
    TRY(replies);
    TRY_ASSIGN(redis::InfoFields fields, redis::read_info(replies->at(0), "replication"));
    size_t i = 1;
    for (const std::string_view section : sections) {
        TRY_ASSIGN(redis::InfoFields more, redis::read_info(replies->at(i++), section));
        fields.merge(more);
    }
    return fields;
}

redis::Role role_of(const redis::InfoFields& info) {
    return redis::parse_role(redis::text_of(info, "role"));
}

}  // namespace redisctl::observe
