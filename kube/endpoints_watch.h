// Waiting until the EndpointSlices of one Service are as they should be: the fact that traffic was told where to go.
// (kube-proxy on each node follows a little later and gives no feedback.)
#pragma once

#include "base/result.h"
#include "base/time.h"
#include "kube/client.h"
#include "kube/objects.h"
#include "kube/request.h"
#include "kube/watch_stream.h"
#include "net/loop.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::kube {

// The slices of one Service as the server last told them. Ends with an error only where asking again would not help.
class EndpointsWatch final : public net::Task {
  public:
    EndpointsWatch(Client& client, const std::string& ns, const std::string& service, Deadline deadline);
    ~EndpointsWatch() override;

    // nullopt before the first list.
    const std::optional<std::vector<EndpointSlice>>& slices() const { return slices_; }
    // True once after each change of the slices.
    bool changed() { return std::exchange(changed_, false); }
    const std::optional<Error>& error() const { return error_; }

  private:
    void advance() override;
    net::Interest interest() const override { return {}; }
    Deadline deadline() const override { return list_again_at_; }

    void list();
    void list_later();
    void on_list();
    void on_watch();
    bool on_event(std::string_view line);

    Client& client_;
    Question question_;
    Deadline deadline_;
    Deadline list_again_at_ = Deadline::never();
    std::unique_ptr<Request> list_;
    std::unique_ptr<WatchStream> watch_;
    bool changed_ = false;
    std::optional<std::vector<EndpointSlice>> slices_;
    std::optional<Error> error_;
};

// Lists, then watches from there; an event that the server has forgotten (410), a stream that ends or breaks lists
// again. Returns as soon as `wanted` is true of all slices of the Service, the first look included. Errors: `timeout`,
// its cause naming the endpoints as they still are; `interrupted` on Ctrl-C; forbidden with the rule to add, and
// whatever else a request can end with.
Result<void> await_endpoints(Client& client, const std::string& ns, const std::string& service,
                             const std::function<bool(const std::vector<EndpointSlice>&)>& wanted, Deadline deadline);

// "redis-0 ready, redis-1 not ready", in natural order; "none". For messages.
std::string endpoints_text(const std::vector<EndpointSlice>& slices);

}  // namespace redisctl::kube
