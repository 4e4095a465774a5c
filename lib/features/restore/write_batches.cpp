#include "restore/write_batches.h"

#include "redis/replication_log.h"

namespace redisctl {

Result<std::vector<WriteBatch>> split_into_batches(std::string_view text) {
    constexpr size_t batch_bytes = 16 << 10, line_end = 2;
    std::vector<WriteBatch> batches;
    WriteBatch open;
    std::string database = open.database;
    bool is_in_transaction = false;
    TRY(redis::for_each_command(text, [&](const std::string& name, const redis::CommandWords& words) {
        if (name == "SELECT" && words.size() == 2) database = words[1];
        if (name == "MULTI" || name == "EXEC") is_in_transaction = name == "MULTI";
        open.requests++;
        open.end = static_cast<size_t>(words.back().data() - text.data()) + words.back().size() + line_end;
        if (is_in_transaction || open.end - open.begin < batch_bytes) return;
        batches.push_back(open);
        open = {open.end, open.end, 0, database};
    }));
    if (open.requests > 0) batches.push_back(open);
    return batches;
}

}  // namespace redisctl
