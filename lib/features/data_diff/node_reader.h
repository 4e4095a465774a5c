// A read-only connection to one node of a comparison. Its first error is kept: later calls do nothing and return empty
// results, so that one failed replica does not end the comparison of the others. Check error() before using a result.
#pragma once

#include "base/result.h"
#include "data_diff/key_reader.h"
#include "data_diff/key_state.h"
#include "data_diff/throttle.h"
#include "fleet/pipeline.h"
#include "redis/info_fields.h"

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::data_diff {

using Keys = std::vector<std::string>;

struct Pages {
    std::vector<Keys> by_node;
    Keys strings;  // those of the first node's keys that were strings, in the same order; may be incomplete
};

class NodeReader {
  public:
    // The replies to requests that were sent ahead, so that they share the round trip of later ones.
    struct Awaited {
        size_t count = 0;
        std::optional<std::vector<redis::Value>> replies = {};
    };
    using Ticket = std::shared_ptr<Awaited>;

    // Reads the node's clock and key counts, and turns CLIENT NO-TOUCH on where it exists. `error`: it has failed
    // before.
    NodeReader(std::unique_ptr<fleet::Pipeline> pipeline, Features features, std::optional<Error> error);

    const std::string& name() const { return pipeline_->node().name; }
    const Features& features() const { return features_; }
    const std::optional<Error>& error() const { return error_; }
    void set_error(Error error);
    int64_t now() const;                                                        // its clock, in Unix milliseconds
    const std::map<int64_t, int64_t>& databases() const { return databases_; }  // key counts at the start
    int64_t key_count() const;
    bool has_blessed_keys() const { return blessed_keys_ > 0; }  // at the start
    // From now on, each key's flags are read too, if the node has BLESS.
    void read_key_flags() { features_.key_flags = blessed_keys_.has_value(); }

    // Starts a new scan there. A database that the node does not have reads as empty.
    void select(int64_t database);
    bool has_database() const { return has_database_; }
    // The next page of each node's scan, requested in parallel. A key may be returned twice.
    static Pages scan(std::span<NodeReader* const> nodes, int64_t count);
    // Requests the pages that the next scan() returns.
    static void scan_ahead(std::span<NodeReader* const> nodes, int64_t count);
    bool scan_finished() const { return scan_finished_; }
    Ticket count_existing(const Keys& keys);
    // Those of the keys that do not exist here. `existing`: of count_existing() for them.
    Keys absent(Keys keys, const Ticket& existing);
    redis::InfoFields info(std::string_view section);

    void watch(const Keys& keys);
    // Ends watch(). True if no watched key was written in between.
    bool unwatch();

    // The states of the keys on each node, indexed by node and then by key. The nodes are read in parallel.
    // `strings`: see Pages. Such a key is torn on a node where it is absent or has another type.
    static std::vector<std::vector<KeyState>> read(std::span<NodeReader* const> nodes, const Keys& keys,
                                                   Throttle& throttle, const Keys& strings = {});

  private:
    class Batch;

    void send(std::string_view requests);
    Ticket expect(size_t count);
    std::vector<redis::Value> collect(const Ticket& ticket);
    std::vector<redis::Value> next_replies(size_t count);
    std::vector<redis::Value> receive(size_t count);
    redis::Value try_call(std::initializer_list<std::string_view> words, std::span<const std::string> more = {});
    redis::Value call(std::initializer_list<std::string_view> words, std::span<const std::string> more = {});

    std::unique_ptr<fleet::Pipeline> pipeline_;
    std::deque<Ticket> awaited_;
    std::vector<redis::Value> inbox_;
    Ticket next_page_;
    Features features_;
    std::optional<Error> error_;
    int64_t clock_offset_ = 0;
    std::optional<int64_t> blessed_keys_;
    std::map<int64_t, int64_t> databases_;
    std::string keyspace_field_, cursor_;
    bool has_database_ = true, scan_finished_ = false;
    bool has_expiry_ = true;  // false: no key of the database had one when the last page was scanned
};

}  // namespace redisctl::data_diff
