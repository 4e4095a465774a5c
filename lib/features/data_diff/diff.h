// Compares the data of one source with that of its targets. Read-only; memory does not grow with the number of keys.
#pragma once

#include "base/error.h"
#include "base/time.h"
#include "data_diff/key_reader.h"
#include "data_diff/key_state.h"
#include "fleet/node.h"
#include "session/context.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::data_diff {

struct Options {
    std::optional<int64_t> sample = 10'000;  // keys, shared among the databases; nullopt: all
    int64_t rate = 250'000;                  // keys per second
    int64_t limit = 20;                      // listed differences, and listed keys that were not compared
    // How long a target may take to catch up; nullopt if the targets are not supposed to replicate from the source.
    std::optional<Millis> catch_up = Millis(30'000);
};

struct Side {
    const fleet::Node* node = nullptr;
    Features features = {};
    std::optional<Error> error = {};  // it is already known not to answer
};

struct ListedKey {
    int64_t database = 0;
    std::string key;
    Verdict verdict = Verdict::equal;
    std::string source, target;  // describe()
};

struct Comparison {
    std::string target;
    std::optional<int64_t> source_keys, target_keys;  // at the start
    int64_t equal = 0, different = 0, not_compared = 0;
    std::vector<ListedKey> differences, skipped;  // at most Options::limit of each
    bool complete = false;                        // every key of both sides was visited
    std::optional<int64_t> absent_database;       // holds keys on the source, and does not exist on the target
    std::optional<Error> error;                   // what ended the comparison early
    std::string failed_node;

    // "different", "unknown", "identical", or "sample-matches"; the first that applies.
    std::string_view result() const;
};

// One comparison for each target, in order. The source is scanned once for all of them. After Context::find().
std::vector<Comparison> compare_nodes(Context& context, const Side& source, const std::vector<Side>& targets,
                                      const Options& options);

}  // namespace redisctl::data_diff
