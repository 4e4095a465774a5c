// Writes a collection in pieces under a temporary name (session/staging_keys.h). A script then verifies its length,
// and gives it its name, its expiry and its BLESS flag in one step, so that no reply has to be awaited in between.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "redis/rdb_elements.h"
#include "redis/rdb_visitor.h"
#include "restore/backup_file.h"
#include "restore/request_window.h"
#include "session/context.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl {

// The command that is denied or disabled; empty if there is none. Changes nothing. Errors: those of the connection.
Result<std::string> why_no_staging(Context& context, const fleet::Node& master, const RestoreFile& file);
// The same for BLESS SET.
Result<std::string> why_no_blessing(Context& context, const fleet::Node& master);

// The replies to append_publish().
enum class Published : uint8_t { exists, restored, expired, incomplete };

// The temporary key is complete if `command` returns at least `least` for it.
struct StagedLength {
    std::string_view command = "EXISTS";
    uint64_t least = 1;
};
// The temporary key is gone afterwards, whatever the reply.
void append_publish(std::string& out, const std::string& staging, const redis::RdbKey& key, const StagedLength& length,
                    bool replaces);

// Errors: protocol; those of the window and of `end_request`.
class PieceWriter {
  public:
    using EndRequest = std::function<Result<void>(std::string_view command)>;
    PieceWriter(RequestWindow& window, EndRequest end_request, std::string staging, uint8_t type, int64_t now_ms);
    PieceWriter(const PieceWriter&) = delete;
    PieceWriter& operator=(const PieceWriter&) = delete;

    Result<void> feed(std::string_view bytes) { return reader_.feed(bytes); }
    Result<StagedLength> finish();

  private:
    Result<void> add(const redis::RdbElement& element);
    Result<void> send_piece(const std::vector<std::string_view>& last_words);

    RequestWindow& window_;
    EndRequest end_request_;
    std::string staging_;
    redis::CollectionCommands commands_;
    int64_t now_ms_;
    redis::ElementReader reader_;
    std::string piece_;  // words in RESP
    size_t words_ = 0;
    std::map<int64_t, std::vector<std::string>> expiring_;  // the fields of the piece, by their time
    uint64_t lasting_elements_ = 0;
};

}  // namespace redisctl
