// Reads one key in pieces of bounded size: produces requests and consumes their replies. No I/O.
#pragma once

#include "base/result.h"
#include "data_diff/key_state.h"
#include "redis/request_text.h"
#include "redis/value.h"

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::data_diff {

struct Features {
    bool absolute_expiry = false;  // PEXPIRETIME; such a master also replicates expiry as an absolute time
    bool field_expiry = false;     // HPEXPIRETIME
    bool no_touch = false;         // CLIENT NO-TOUCH
    bool is_distant = false;       // a round trip costs more than a large piece
    bool member_expiry = false;    // SPEXPIRETIME
    bool key_flags = false;        // BLESS GET
    // Set for a release that redisctl does not know. A DUMP of a later type than this may hold more than is compared.
    std::optional<uint8_t> last_known_type = {};
};
Features features_of(std::string_view server, std::string_view version);

using redis::append_request;

class KeyReader {
  public:
    // An assumption saves the requests for the key's type and expiry. A wrong one about the type ends as torn.
    enum class Assume { nothing, string, string_without_expiry };
    // The key must outlive the reader.
    KeyReader(std::string_view key, Features features, Assume assume = Assume::nothing)
        : key_(key),
          features_(features),
          step_(assume == Assume::nothing  ? Step::header
                : assume == Assume::string ? Step::assumed_string
                                           : Step::short_string) {}

    bool done() const { return step_ == Step::done; }
    // The estimated memory that the replies to the next requests take.
    int64_t expected_bytes() const;
    // Appends the next requests, and returns their number.
    size_t ask(std::string& out) const;
    // Consumes the replies to ask(), and returns the bytes of data in them. `now` is the node's clock in Unix
    // milliseconds. Errors: an error reply that a concurrent write does not explain.
    Result<int64_t> take(std::span<const redis::Value> replies, int64_t now);

    KeyState& state() { return state_; }

  private:
    enum class Step { header, assumed_string, short_string, size, piece, field_expiry, stream_info, attributes, done };
    enum class Type { string, list, set, zset, hash, stream };

    std::string_view command(size_t index) const;
    int64_t piece_length() const;
    bool needs_dump() const;
    Result<int64_t> take_value(std::span<const redis::Value> replies, int64_t now);
    void take_attributes(std::span<const redis::Value> replies);
    void take_header(std::string_view type, const redis::Value& expiry, int64_t now);
    void take_string(std::string_view bytes);
    void take_ordered(const std::vector<redis::Value>& items);
    void take_scanned(const redis::Value& reply);
    void take_field_expiry(const std::vector<redis::Value>& times);
    void take_stream_info(const redis::Value& stream, const redis::Value& groups);
    void mark_torn();

    std::string_view key_;
    Features features_;
    Step step_;
    Type type_ = Type::string;
    KeyState state_;
    int64_t read_ = 0;                 // bytes or elements so far
    int64_t data_bytes_ = 0;           // so far
    int64_t element_bytes_ = 1;        // estimated
    std::string cursor_ = "0";         // of HSCAN or SSCAN, or the next stream ID
    std::vector<std::string> fields_;  // of the last piece of a hash or set
};

}  // namespace redisctl::data_diff
