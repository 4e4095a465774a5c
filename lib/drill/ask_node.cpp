#include "drill/ask_node.h"

#include "redis/reply_error.h"

#include <utility>

namespace redisctl::drill {

namespace {

constexpr Millis answer_in{5'000};

}  // namespace

Result<redis::Value> ask_node(Context& context, const fleet::Node& node, redis::Request request) {
    const fleet::Call call{&node, {std::move(request)}};
    const fleet::Outcome outcome = std::move(context.fleet().exec({&call, 1}, Deadline::after(answer_in)).front());
    TRY(outcome.replies);
    if (outcome.replies->front().is_error())
        return fail(redis::reply_error(outcome.replies->front(), call.requests.front().front()));
    return outcome.replies->front();
}

}  // namespace redisctl::drill
