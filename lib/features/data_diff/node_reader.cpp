#include "data_diff/node_reader.h"

#include "base/text.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <iterator>
#include <utility>

namespace redisctl::data_diff {

namespace {

Keys take_names(redis::Value& list) {
    Keys keys;
    keys.reserve(list.elements.size());
    for (redis::Value& key : list.elements) keys.push_back(std::move(key.text));
    return keys;
}

}  // namespace

// The keys of one read() on one node. Each round asks as many unfinished keys for their next piece as fit the budget.
class NodeReader::Batch {
  public:
    Batch(NodeReader& node, const Keys& keys, const Keys& strings) : node_(node) {
        readers_.reserve(keys.size());
        auto next_string = strings.begin();
        for (const std::string& key : keys) {
            const bool is_string = next_string != strings.end() && *next_string == key;
            if (is_string) ++next_string;
            using Assume = KeyReader::Assume;
            readers_.emplace_back(key, node.features_,
                                  !is_string         ? Assume::nothing
                                  : node.has_expiry_ ? Assume::string
                                                     : Assume::string_without_expiry);
        }
    }

    // False if nothing is left to read.
    bool send_round(int64_t budget) {
        asked_.clear();
        if (node_.error_ || !node_.has_database_) return false;
        std::string requests;
        for (KeyReader& reader : readers_) {
            if (reader.done()) continue;
            budget -= reader.expected_bytes();
            if (budget < 0 && !asked_.empty()) break;
            asked_.emplace_back(&reader, reader.ask(requests));
        }
        node_.send(requests);
        return !asked_.empty();
    }

    // Returns the bytes of data that were read.
    int64_t receive_round() {
        size_t count = 0;
        for (const auto& [reader, requests] : asked_) count += requests;
        const std::vector<redis::Value> replies = node_.receive(count);
        std::span<const redis::Value> rest(replies);
        const int64_t now = node_.now();
        int64_t bytes = 0;
        for (const auto& [reader, requests] : asked_) {
            if (node_.error_) break;
            const Result<int64_t> taken = reader->take(rest.first(requests), now);
            if (!taken) node_.set_error(taken.error());
            bytes += taken.value_or(0);
            rest = rest.subspan(requests);
        }
        return bytes;
    }

    std::vector<KeyState> take_states() {
        std::vector<KeyState> states;
        states.reserve(readers_.size());
        for (KeyReader& reader : readers_) states.push_back(std::move(reader.state()));
        return states;
    }

  private:
    NodeReader& node_;
    std::vector<KeyReader> readers_;
    std::vector<std::pair<KeyReader*, size_t>> asked_;  // with the number of requests
};

std::vector<std::vector<KeyState>> NodeReader::read(std::span<NodeReader* const> nodes, const Keys& keys,
                                                    Throttle& throttle, const Keys& strings) {
    std::vector<Batch> batches;
    batches.reserve(nodes.size());
    for (NodeReader* node : nodes) batches.emplace_back(*node, keys, strings);
    constexpr int64_t node_budget = 2 << 20, shared_distant_budget = 21 << 20;
    const bool is_distant =
        std::ranges::any_of(nodes, [](const NodeReader* node) { return node->features_.is_distant; });
    const int64_t budget = std::max(node_budget, is_distant ? shared_distant_budget / std::ssize(nodes) : 0);
    for (bool more = true; more;) {
        more = false;
        for (Batch& batch : batches) more = batch.send_round(budget) || more;
        int64_t bytes = 0;
        for (Batch& batch : batches) bytes = std::max(bytes, batch.receive_round());
        if (const Result<void> waited = throttle.spend(0, bytes); !waited)
            for (NodeReader* node : nodes) node->set_error(waited.error());
    }
    std::vector<std::vector<KeyState>> states;
    states.reserve(batches.size());
    for (Batch& batch : batches) states.push_back(batch.take_states());
    return states;
}

NodeReader::NodeReader(std::unique_ptr<fleet::Pipeline> pipeline, Features features, std::optional<Error> error)
    : pipeline_(std::move(pipeline)), features_(features), error_(std::move(error)) {
    // An ACL may deny NO-TOUCH and TIME; the comparison works without them.
    if (features_.no_touch) try_call({"CLIENT", "NO-TOUCH", "ON"});
    for (const auto& [name, count] : redis::keys_by_database(info("keyspace")))
        if (const auto number = parse_int(std::string_view(name).substr(2))) databases_[*number] = count;
    blessed_keys_ = redis::count_of(info("stats"), "blessed_keys");
    const Deadline distant_after = Deadline::after(Millis(10));
    if (const redis::Value time = try_call({"TIME"}); time.elements.size() == 2)
        clock_offset_ =
            time.elements[0].as_integer().value_or(0) * 1000 + time.elements[1].as_integer().value_or(0) / 1000 - now();
    features_.is_distant = distant_after.passed();
}

void NodeReader::set_error(Error error) {
    if (!error_) error_ = std::move(error);
}

int64_t NodeReader::now() const {
    return std::chrono::duration_cast<Millis>(std::chrono::system_clock::now().time_since_epoch()).count() +
           clock_offset_;
}

int64_t NodeReader::key_count() const {
    int64_t total = 0;
    for (const auto& [database, count] : databases_) total += count;
    return total;
}

void NodeReader::send(std::string_view requests) {
    if (error_) return;
    if (const Result<void> sent = pipeline_->put(requests); !sent) set_error(sent.error());
}

NodeReader::Ticket NodeReader::expect(size_t count) {
    return awaited_.emplace_back(std::make_shared<Awaited>(Awaited{count}));
}

std::vector<redis::Value> NodeReader::collect(const Ticket& ticket) {
    for (; !ticket->replies; awaited_.pop_front()) awaited_.front()->replies = next_replies(awaited_.front()->count);
    return std::move(*ticket->replies);
}

std::vector<redis::Value> NodeReader::receive(size_t count) {
    if (count == 0) return {};
    return collect(expect(count));
}

// Always returns `count` values: nil after an error.
std::vector<redis::Value> NodeReader::next_replies(size_t count) {
    if (!error_ && inbox_.size() < count) {
        Result<std::vector<redis::Value>> more = pipeline_->take(count - inbox_.size());
        if (!more)
            set_error(more.error());
        else if (inbox_.empty())
            inbox_ = std::move(*more);
        else
            std::ranges::move(*more, std::back_inserter(inbox_));
    }
    if (error_) return std::vector<redis::Value>(count);
    const auto end = inbox_.begin() + static_cast<std::ptrdiff_t>(count);
    std::vector<redis::Value> later(std::make_move_iterator(end), std::make_move_iterator(inbox_.end()));
    inbox_.resize(count);
    return std::exchange(inbox_, std::move(later));
}

redis::Value NodeReader::try_call(std::initializer_list<std::string_view> words, std::span<const std::string> more) {
    std::string request;
    append_request(request, words, more);
    send(request);
    return std::move(receive(1).front());
}

redis::Value NodeReader::call(std::initializer_list<std::string_view> words, std::span<const std::string> more) {
    redis::Value reply = try_call(words, more);
    if (reply.is_error()) set_error(redis::reply_error(reply, *words.begin()));
    return reply;
}

redis::InfoFields NodeReader::info(std::string_view section) {
    Result<redis::InfoFields> fields = redis::read_info(call({"INFO", section}), section);
    if (fields) return std::move(*fields);
    set_error(fields.error());
    return {};
}

void NodeReader::select(int64_t database) {
    const redis::Value reply = try_call({"SELECT", std::to_string(database)});
    has_database_ = reply.text != "ERR DB index is out of range";
    if (has_database_ && reply.is_error()) set_error(redis::reply_error(reply, "SELECT"));
    keyspace_field_ = "db" + std::to_string(database);
    cursor_ = "0";
    next_page_.reset();
    scan_finished_ = !has_database_;
}

void NodeReader::scan_ahead(std::span<NodeReader* const> nodes, int64_t count) {
    const std::string limit = std::to_string(count);
    for (NodeReader* node : nodes) {
        if (node->scan_finished_ || node->next_page_) continue;
        node->send(redis::encode({"SCAN", node->cursor_, "COUNT", limit}) + redis::encode({"INFO", "keyspace"}));
        // Scanning the same page again with a filter is much cheaper than TYPE for each key on each node.
        const bool is_first = node == nodes.front();
        if (is_first) node->send(redis::encode({"SCAN", node->cursor_, "COUNT", limit, "TYPE", "string"}));
        node->next_page_ = node->expect(is_first ? 3 : 2);
    }
}

Pages NodeReader::scan(std::span<NodeReader* const> nodes, int64_t count) {
    scan_ahead(nodes, count);
    Pages pages;
    pages.by_node.resize(nodes.size());
    for (size_t i = 0; i < nodes.size(); i++) {
        NodeReader& node = *nodes[i];
        node.has_expiry_ = true;
        if (node.scan_finished_) continue;
        std::vector<redis::Value> replies = node.collect(std::exchange(node.next_page_, nullptr));
        // The servers' time goes to the requests for each key, and half of those are for its expiry.
        node.has_expiry_ =
            redis::parse_info(replies[1].text)[node.keyspace_field_].find(",expires=0,") == std::string::npos;
        redis::Value& page = replies.front();
        if (page.elements.size() != 2) {
            node.set_error(page.is_error()
                               ? redis::reply_error(page, "SCAN")
                               : Error{ErrorCode::protocol, "the reply to SCAN does not have two parts", {}, {}, {}});
            continue;
        }
        node.cursor_ = page.elements[0].text;
        node.scan_finished_ = node.cursor_ == "0";
        pages.by_node[i] = take_names(page.elements[1]);
        if (i == 0 && replies[2].elements.size() == 2) pages.strings = take_names(replies[2].elements[1]);
    }
    return pages;
}

NodeReader::Ticket NodeReader::count_existing(const Keys& keys) {
    if (keys.empty() || !has_database_) return nullptr;
    std::string request;
    append_request(request, {"EXISTS"}, keys);
    send(request);
    return expect(1);
}

Keys NodeReader::absent(Keys keys, const Ticket& existing) {
    if (!existing) return keys;
    // Usually all of them exist, which one request can tell.
    const redis::Value count = collect(existing).front();
    if (count.is_error()) set_error(redis::reply_error(count, "EXISTS"));
    if (count.integer == std::ssize(keys)) return {};
    std::string requests;
    for (const std::string& key : keys) append_request(requests, {"EXISTS", key});
    send(requests);
    const std::vector<redis::Value> replies = receive(keys.size());
    Keys result;
    for (size_t i = 0; i < keys.size(); i++)
        if (replies[i].integer == 0) result.push_back(std::move(keys[i]));
    return result;
}

void NodeReader::watch(const Keys& keys) {
    if (has_database_) call({"WATCH"}, keys);
}

// The transaction is empty. EXEC returns nil if a watched key was written.
bool NodeReader::unwatch() {
    call({"MULTI"});
    return !call({"EXEC"}).is_nil();
}

}  // namespace redisctl::data_diff
