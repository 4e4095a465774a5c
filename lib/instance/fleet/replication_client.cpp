#include "fleet/replication_client.h"

#include "base/interrupt.h"
#include "base/reasons.h"
#include "base/text.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::fleet {

namespace {

constexpr const char* setting = "min-replicas-to-write";
constexpr size_t longest_line = 4096;
// The loop also runs while the caller waits for something else, such as an upload. Reading pauses at this backlog.
constexpr size_t most_unread_bytes = 1u << 20;

Error stopped_sending(const Node& node) {
    return {ErrorCode::timeout, fmt::format("{} stopped sending data", node.name), {}, {}, reasons::no_answer};
}

}  // namespace

std::vector<redis::Request> replication_questions() {
    std::vector<redis::Request> requests = redis::node_view_requests();
    requests.push_back({"CONFIG", "GET", setting});
    return requests;
}

Result<ReplicationAnswers> read_replication_answers(const std::vector<redis::Value>& replies) {
    const size_t of_view = redis::node_view_requests().size();
    if (replies.size() <= of_view) return fail(ErrorCode::protocol, "the node sent too few replies");
    ReplicationAnswers answers;
    TRY_ASSIGN(answers.view, redis::parse_node_view({replies.begin(), replies.begin() + static_cast<long>(of_view)}));
    const redis::NodeView& view = answers.view;
    if (view.role != redis::Role::master || !view.good_replicas) return answers;
    const redis::Value& reply = replies[of_view];
    std::optional<int64_t> wanted;
    if (reply.elements.size() == 2) wanted = parse_int(reply.elements[1].text);
    if (!wanted)
        answers.not_harmless = fmt::format("{} is set, but its value is unknown", setting);
    else if (*view.good_replicas + 1 == *wanted)
        answers.not_harmless = fmt::format(
            "it has fewer replicas than required ({} {}) and would count redisctl as one of them", setting, *wanted);
    return answers;
}

ReplicationClient::ReplicationClient(Dialer& dialer, Keyring& keyring, std::string client_name, const Node& node,
                                     Deadline connect_deadline, Waiting waiting)
    : node_(node),
      dialer_(dialer),
      line_(node, dialer, keyring, std::move(client_name), connect_deadline, *this),
      waiting_(waiting) {
    dialer_.loop().add(*this);
}

ReplicationClient::~ReplicationClient() {
    dialer_.loop().remove(*this);
}

net::Interest ReplicationClient::interest() const {
    return error_ || line_.in.size() >= most_unread_bytes ? net::Interest{} : line_.interest();
}

Deadline ReplicationClient::deadline() const {
    if (error_) return Deadline::never();
    return line_.connected() ? next_ack_ : line_.connect_deadline();
}

void ReplicationClient::advance() {
    if (error_ || (!consume_ && line_.in.size() >= most_unread_bytes)) return;
    Result<void> moved = consume_ ? deliver() : move();
    if (moved && !line_.connected() && line_.connect_deadline().passed()) moved = fail(line_.not_connected_in_time());
    if (moved) return;
    error_ = std::move(moved).error();
    line_.close();
}

Result<void> ReplicationClient::move() {
    const Result<void> pumped = line_.pump(questions_);
    if (auto& connection = line_.connection(); connection && !streaming_ && !line_.in.empty())
        TRY(connection->feed(line_.in));
    return pumped;
}

Result<void> ReplicationClient::deliver() {
    if (next_ack_.passed()) {
        line_.out += redis::encode({"REPLCONF", "ACK", std::to_string(acknowledged_)});
        next_ack_ = Deadline::after(between_acks);
    }
    const Result<void> pumped = line_.pump();
    if (!line_.in.empty()) {
        TRY_ASSIGN(acknowledged_, consume_(line_.in));
        line_.in.clear();
        silent_at_ = patience();
    }
    return pumped && silent_at_.passed() ? fail(stopped_sending(node_)) : pumped;
}

void ReplicationClient::stream_to(Consumer consume, int64_t acknowledged) {
    consume_ = std::move(consume);
    acknowledged_ = acknowledged;
    next_ack_ = Deadline::after(Millis(0));
    silent_at_ = patience();
    dialer_.loop().wake(*this);
}

// What came before the end of the stream counts. The loop looks for an interrupt only when it has to wait.
Result<void> ReplicationClient::wait(const std::function<bool()>& done, Deadline until) {
    if (interrupt::wanted()) return fail(ErrorCode::interrupted, "interrupted");
    const Result<void> run = dialer_.loop().run([&] { return done() || error_.has_value(); }, until);
    if (done()) return {};
    if (error_) return fail(*error_);
    if (run || run.error().code == ErrorCode::interrupted) return run;
    return fail(stopped_sending(node_));
}

Result<std::vector<redis::Value>> ReplicationClient::ask(const std::vector<redis::Request>& requests) {
    if (auto& connection = line_.connection())
        connection->ask(requests, line_.out);
    else
        questions_ = requests;
    dialer_.loop().wake(*this);
    TRY(wait([&] { return line_.connection() && line_.connection()->complete(); }, patience()));
    return line_.connection()->take();
}

void ReplicationClient::psync(const std::string& replid, int64_t offset) {
    line_.out += redis::encode({"PSYNC", replid, std::to_string(offset)});
    streaming_ = true;
    dialer_.loop().wake(*this);
}

Result<std::string> ReplicationClient::line() {
    std::string bytes, more;
    while (true) {
        TRY(next(more));
        bytes += more;
        bytes.erase(0, std::min(bytes.find_first_not_of('\n'), bytes.size()));
        if (const size_t end = bytes.find("\r\n"); end != std::string::npos) {
            line_.in.insert(0, bytes, end + 2);
            return bytes.substr(0, end);
        }
        if (bytes.size() > longest_line)
            return fail(ErrorCode::protocol, fmt::format("unexpected reply to PSYNC from {}", node_.name));
    }
}

Result<void> ReplicationClient::next(std::string& bytes) {
    return next(bytes, patience());
}

Result<void> ReplicationClient::next(std::string& bytes, Deadline until) {
    TRY(wait([&] { return !line_.in.empty(); }, until));
    if (line_.in.size() >= most_unread_bytes) dialer_.loop().wake(*this);
    bytes.clear();
    bytes.swap(line_.in);
    return {};
}

void ReplicationClient::tell(const redis::Request& request) {
    line_.out += redis::encode(request);
    dialer_.loop().wake(*this);
}

}  // namespace redisctl::fleet
