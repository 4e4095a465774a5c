#include "kube/channel_socket.h"

#include "base/reasons.h"
#include "base/text.h"
#include "kube/throttling.h"

#include <fmt/core.h>

#include <algorithm>

namespace redisctl::kube {

ChannelSocket::ChannelSocket(Client& client, ChannelRequest request, Deadline connect_deadline)
    : client_(client), request_(std::move(request)), connect_deadline_(connect_deadline) {
    dial();
}

ChannelSocket::~ChannelSocket() {
    if (retries_ > 0) client_.loop().remove(*this);
}

void ChannelSocket::advance() {
    if (!retry_at_.passed()) return;
    dial();
    if (owner_) client_.loop().wake(*owner_);
}

void ChannelSocket::dial() {
    retry_at_ = Deadline::never();
    below_ = client_.connect(connect_deadline_);
    below_->set_owner(owner_);
    identity_ = client_.identity_number();
    std::vector<std::string> headers = client_.identity().headers;
    if (!client_.identity().authorization.empty())
        headers.push_back(fmt::format("Authorization: {}", client_.identity().authorization.reveal()));
    from_server_.clear();
    // The query of an exec holds its command line.
    span_.begin("GET " + request_.path.substr(0, request_.path.find('?')));
    to_server_ = socket_.upgrade_request(client_.host_header(), client_.path_prefix() + request_.path,
                                         request_.protocols, headers);
}

net::Interest ChannelSocket::interest(bool sending) const {
    if (!retry_at_.is_never()) return {};
    return below_->interest(!to_server_.empty() || (sending && upgraded_));
}

Result<void> ChannelSocket::upgrade(bool closed) {
    TRY_ASSIGN(const std::optional<net::HttpHead> head, net::parse_http_head(from_server_));
    if (!head) return {};
    span_.end(std::to_string(head->status));
    if (head->status == 101) {
        TRY(socket_.check_upgrade(*head));
        from_server_.erase(0, head->size);
        upgraded_ = true;
        return {};
    }
    if (head->status == 401 && !renewed_) {
        renewed_ = true;
        TRY_ASSIGN(const bool fresh, client_.refresh(identity_));
        if (fresh) {
            dial();
            return {};
        }
    }
    const std::optional<int64_t> seconds = parse_int(head->header("retry-after"));
    if (head->status == 429 && seconds && retries_ < max_retries &&
        *seconds < connect_deadline_.left().count() / 1000) {
        if (retries_++ == 0) client_.loop().add(*this);
        retry_at_ = Deadline::after(Millis(1000 * std::max<int64_t>(*seconds, 0)));
        return {};
    }
    // The refusal's body says why: wait for all of it, within reason.
    constexpr size_t max_refusal = 64u << 10;
    const std::string_view body = std::string_view(from_server_).substr(head->size);
    const std::optional<int64_t> length = parse_int(head->header("content-length"));
    const bool whole = closed || (length && body.size() >= static_cast<size_t>(std::max<int64_t>(0, *length))) ||
                       body.size() > max_refusal;
    return whole ? Result<void>(fail(api_error(head->status, body, request_.access))) : Result<void>{};
}

void ChannelSocket::send(unsigned char channel, std::string_view payload) {
    const std::string first(1, static_cast<char>(channel));
    size_t at = 0;
    do {
        socket_.send(first + std::string(payload.substr(at, max_payload)));
        at += max_payload;
    } while (at < payload.size());
}

std::optional<ChannelSocket::Message> ChannelSocket::receive() {
    while (std::optional<std::string> message = socket_.receive())
        if (!message->empty()) return Message{static_cast<unsigned char>(message->front()), message->substr(1)};
    return std::nullopt;
}

Result<void> ChannelSocket::pump() {
    if (!retry_at_.is_never()) return {};
    if (upgraded_) TRY(socket_.flush(to_server_));
    const net::Stream* const dialled = below_.get();
    const Result<void> below = below_->pump(to_server_, from_server_);
    if (!upgraded_ && !from_server_.empty()) TRY(upgrade(!below));
    if (below_.get() != dialled || !retry_at_.is_never()) return {};
    if (upgraded_ && !from_server_.empty()) {
        received_ += from_server_.size();
        TRY(socket_.feed(from_server_));
        from_server_.clear();
    }
    if (!below && !upgraded_) return below;
    if (below && !socket_.closed()) return {};
    return fail(Error{ErrorCode::unreachable, fmt::format("{} was closed", request_.what),
                      below ? "" : below.error().message, "", reasons::closed});
}

}  // namespace redisctl::kube
