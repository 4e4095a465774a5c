#include "fleet/snapshot.h"

#include "base/reasons.h"
#include "base/text.h"
#include "redis/backup_client.h"
#include "redis/info_fields.h"
#include "redis/reply_error.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::fleet {

namespace {

constexpr size_t mark_size = 40;  // redis src/server.h CONFIG_RUN_ID_SIZE
constexpr std::string_view mark_word = "$EOF:";

auto not_understood(const Node& node, std::string_view line) {
    return fail(ErrorCode::protocol, fmt::format("{} did not send its data", node.name),
                "its reply to PSYNC: " + printable(line.substr(0, 100)));
}

Error refused_by_server(const Node& node, std::string_view line, std::string_view command) {
    redis::Value reply;
    reply.type = redis::Value::Type::error;
    reply.text = line.substr(1);
    Error error = redis::reply_error(reply, command);
    error.message = fmt::format("{}: {}", node.name, error.message);
    return error;
}

Result<void> check(const Node& node, const ReplicationAnswers& answers, bool rdb_only, SnapshotOf what) {
    const redis::NodeView& view = answers.view;
    if (view.role == redis::Role::sentinel)
        return fail(ErrorCode::usage, fmt::format("{} is a Sentinel, which holds no data", node.name));
    if (view.loading == true)
        return fail(Error{ErrorCode::server,
                          fmt::format("{} is loading its data", node.name),
                          {},
                          Hint("wait", "--for", "healthy"),
                          reasons::loading});
    if (view.role == redis::Role::replica && view.link_up != true)
        return fail(Error{ErrorCode::conflict, fmt::format("{} is a replica without a link to its master", node.name),
                          "it cannot send its data, and that data may be outdated", Hint("status"), "NO_LINK"});
    if (!rdb_only && !answers.not_harmless.empty())
        return fail(ErrorCode::refused, fmt::format("cannot request an RDB from {}", node.name), answers.not_harmless,
                    "use a replica: --node NAME");
    if (what == SnapshotOf::rdb_and_commands && view.role == redis::Role::master && view.good_replicas)
        return fail(
            Error{ErrorCode::refused, fmt::format("cannot stream commands from {}", node.name),
                  "min-replicas-to-write is set, and the server would count redisctl as a replica while it streams",
                  "use a replica: --source replica", "MIN_REPLICAS"});
    return {};
}

// The conditions of redis src/replication.c masterTryPartialResynchronization. A refused PSYNC would cost a fork.
bool has_commands_after(const redis::NodeView& view, const std::string& replid, int64_t offset) {
    const bool shares_history = view.replid == replid || (view.replid2 == replid && offset + 1 <= view.second_offset);
    if (!shares_history || !view.backlog_first || !view.backlog_histlen) return false;
    return offset + 1 >= *view.backlog_first && offset + 1 <= *view.backlog_first + *view.backlog_histlen;
}

}  // namespace

Result<SnapshotStart> Snapshot::prepare(SnapshotOf what) {
    const Node& node = client_->node();
    if (node.not_running) return fail(*node.not_running);
    std::vector<redis::Request> questions = replication_questions();
    questions.push_back({"REPLCONF", "ip-address", redis::backup_client_host});
    questions.push_back({"INFO", "keyspace"});
    questions.push_back({"REPLCONF", "capa", "eof"});
    questions.push_back({"REPLCONF", "listening-port", redis::no_listening_port});
    // 0 asks for nothing, and says whether it is known.
    questions.push_back({"REPLCONF", "rdb-only", what == SnapshotOf::rdb ? "1" : "0"});
    TRY_ASSIGN(const std::vector<redis::Value> replies, client_->ask(questions));
    TRY_ASSIGN(ReplicationAnswers answers, read_replication_answers(replies));
    if (redis::is_shutting_down(redis::parse_info(replies.front().text)))
        return fail(ErrorCode::conflict, fmt::format("{} is shutting down", node.name), {}, Hint("status"));
    const auto last = replies.end();
    for (const redis::Value& reply : {*(last - 3), *(last - 2)})
        if (reply.is_error()) return fail(refused_by_server(node, "-" + reply.text, "REPLCONF"));
    SnapshotStart start;
    start.rdb_only = what == SnapshotOf::rdb && !(last - 1)->is_error();
    if (const auto keyspace = redis::read_info(*(last - 4), "keyspace"))
        start.keys = redis::keys_by_database(*keyspace);
    TRY(check(node, answers, start.rdb_only, what));
    start.view = std::move(answers.view);
    of_master_ = start.view.role == redis::Role::master;
    return start;
}

Result<std::optional<std::string>> Snapshot::resume(const std::string& replid, int64_t offset) {
    TRY_ASSIGN(const SnapshotStart start, prepare(SnapshotOf::rdb_and_commands));
    if (!has_commands_after(start.view, replid, offset)) return std::nullopt;
    client_->psync(replid, offset + 1);
    TRY_ASSIGN(const std::string answer, client_->line());
    if (answer.starts_with('-')) return fail(refused_by_server(client_->node(), answer, "PSYNC"));
    if (!answer.starts_with("+CONTINUE")) return std::nullopt;
    return start.view.replid;
}

Result<void> Snapshot::stream_commands(const ReplicationClient::Consumer& consume, int64_t received) {
    // A master is told 0, so that WAIT does not count redisctl as a replica.
    const auto acknowledge = [consume, of_master = of_master_](std::string_view bytes) {
        return consume(bytes).transform([&](int64_t offset) { return of_master ? int64_t{0} : offset; });
    };
    if (!behind_.empty()) {
        TRY_ASSIGN(received, consume(std::exchange(behind_, {})));
    }
    client_->stream_to(acknowledge, of_master_ ? 0 : received);
    return {};
}

Result<SnapshotStart> Snapshot::begin(SnapshotOf what) {
    const Node& node = client_->node();
    TRY_ASSIGN(SnapshotStart start, prepare(what));
    // From 9.0 on, Valkey writes the format of the version that a replica announces, and gives up at the first key
    // that does not fit (src/replication.c replicaRdbVersion). Version 7.2 replies with a harmless error.
    if (start.view.server == "valkey") TRY(client_->ask({{"REPLCONF", "version", start.view.version}}));
    client_->psync("?", -1);
    TRY_ASSIGN(const std::string answer, client_->line());
    if (answer.starts_with('-')) return fail(refused_by_server(node, answer, "PSYNC"));
    const std::vector<std::string_view> words = split(answer, ' ');
    const std::optional<int64_t> offset = words.size() == 3 ? parse_int(words[2]) : std::nullopt;
    if (words[0] != "+FULLRESYNC" || !offset) return not_understood(node, answer);
    start.replid = words[1];
    start.offset = *offset;

    TRY_ASSIGN(const std::string head, client_->line());
    if (head.starts_with('-')) return fail(refused_by_server(node, head, "PSYNC"));
    if (head.starts_with(mark_word) && head.size() == mark_word.size() + mark_size) {
        mark_ = head.substr(mark_word.size());
        return start;
    }
    const std::optional<int64_t> length = head.starts_with('$') ? parse_int(head.substr(1)) : std::nullopt;
    if (!length || *length < 0) return not_understood(node, head);
    left_ = start.length = static_cast<uint64_t>(*length);
    return start;
}

Result<void> Snapshot::next(std::string& bytes) {
    bytes.clear();
    if (done_ || left_ == uint64_t{0}) return {};
    while (true) {
        TRY(client_->next(bytes));
        if (left_) {
            if (bytes.size() > *left_) {
                behind_ = bytes.substr(*left_);
                bytes.resize(*left_);
            }
            *left_ -= bytes.size();
            return {};
        }
        // No command follows the mark before the server has heard from us that all of it came.
        bytes.insert(0, held_);
        done_ = bytes.ends_with(mark_);
        held_ = bytes.size() > mark_size ? bytes.substr(bytes.size() - mark_size) : bytes;
        bytes.resize(bytes.size() - held_.size());
        if (done_ || !bytes.empty()) return {};
    }
}

Result<void> Snapshot::next_commands(std::string& bytes, int64_t received, Deadline until) {
    if (!behind_.empty()) {
        bytes = std::exchange(behind_, {});
        return {};
    }
    const Deadline patience = client_->patience();
    while (true) {
        if (next_ack_.passed()) {
            client_->tell({"REPLCONF", "ACK", std::to_string(of_master_ ? 0 : received)});
            next_ack_ = Deadline::after(between_acks);
        }
        Result<void> came = client_->next(bytes, next_ack_.earlier(until).earlier(patience));
        if (came || came.error().code != ErrorCode::timeout) return came;
        if (until.passed()) {
            bytes.clear();
            return {};
        }
        if (patience.passed()) return came;
    }
}

}  // namespace redisctl::fleet
