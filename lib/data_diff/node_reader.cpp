#include "data_diff/node_reader.h"

#include "base/text.h"
#include "redis/reply_error.h"

#include <algorithm>
#include <chrono>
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
    bool send_round() {
        asked_.clear();
        if (node_.error_ || !node_.has_database_) return false;
        std::string requests;
        int64_t budget = int64_t{2} * 1024 * 1024;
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
    for (bool more = true; more;) {
        more = false;
        for (Batch& batch : batches) more = batch.send_round() || more;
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
    if (const redis::Value time = try_call({"TIME"}); time.elements.size() == 2)
        clock_offset_ =
            time.elements[0].as_integer().value_or(0) * 1000 + time.elements[1].as_integer().value_or(0) / 1000 - now();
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

// Always returns `count` values: nil after an error.
std::vector<redis::Value> NodeReader::receive(size_t count) {
    if (!error_) {
        Result<std::vector<redis::Value>> replies = pipeline_->take(count);
        if (replies && replies->size() == count) return std::move(*replies);
        set_error(replies ? Error{ErrorCode::protocol, "the node sent more replies than expected", {}, {}, {}}
                          : replies.error());
    }
    return std::vector<redis::Value>(count);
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
    scan_finished_ = !has_database_;
}

Pages NodeReader::scan(std::span<NodeReader* const> nodes, int64_t count) {
    const std::string limit = std::to_string(count);
    for (NodeReader* node : nodes)
        if (!node->scan_finished_)
            node->send(redis::encode({"SCAN", node->cursor_, "COUNT", limit}) + redis::encode({"INFO", "keyspace"}));
    Pages pages;
    pages.by_node.resize(nodes.size());
    for (size_t i = 0; i < nodes.size(); i++) {
        NodeReader& node = *nodes[i];
        node.has_expiry_ = true;
        if (node.scan_finished_) continue;
        // Scanning the same page again with a filter is much cheaper than TYPE for each key on each node.
        if (i == 0) node.send(redis::encode({"SCAN", node.cursor_, "COUNT", limit, "TYPE", "string"}));
        std::vector<redis::Value> replies = node.receive(i == 0 ? 3 : 2);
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

Keys NodeReader::absent(Keys keys) {
    if (keys.empty() || !has_database_) return keys;
    // Usually all of them exist, which one request can tell.
    if (call({"EXISTS"}, keys).integer == std::ssize(keys)) return {};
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
