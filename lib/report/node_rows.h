// One row a node, for commands that ask each something of their own.
#pragma once

#include "base/exit_code.h"
#include "base/result.h"
#include "observe/ask_each.h"
#include "output/document.h"
#include "report/answer.h"
#include "report/fields.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace redisctl {

// Writes one item per instance: {"instance", "namespace", "nodes"}. `fill` adds a node's fields between "name" and
// "error", and returns that error. If it adds no columns, there is no table.
using FillRow = std::function<std::optional<Error>(const observe::AskedNode& node, Fields& row)>;
// `finish` adds what is known of an instance once all its nodes are read.
using FinishItem = std::function<void(const fleet::Instance& instance, nlohmann::ordered_json& item)>;
Answered fill_rows(output::Document& document, const observe::Asked& asked, const FillRow& fill,
                   const FinishItem& finish = {});

// A command whose whole answer is these rows: prints the document of that kind.
Result<ExitCode> show_rows(Context& context, const char* kind, const observe::Asked& asked, const FillRow& fill);

// The schema of such an item.
template <auto describe>
Json rows_schema() {
    return is::per_instance({{"nodes", is::nodes_of(members_of<describe>())}});
}

template <class T>
std::optional<Error> error_if_failed(const Result<T>& result) {
    return result ? std::nullopt : std::optional(result.error());
}

// 1024 → "1KiB"; unknown stays empty.
output::Cell bytes_cell(std::optional<int64_t> bytes);
// 3700 → "1h1m"; unknown stays empty.
output::Cell seconds_cell(std::optional<int64_t> seconds);

}  // namespace redisctl
