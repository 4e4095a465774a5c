#include "kube/endpoints_watch.h"

#include "base/text.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "kube/watch_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

namespace redisctl::kube {

EndpointsWatch::EndpointsWatch(Client& client, const std::string& ns, const std::string& service, Deadline deadline)
    : client_(client), question_(slices_question(ns, service)), deadline_(deadline) {
    client_.loop().add(*this);
    list();
}

EndpointsWatch::~EndpointsWatch() {
    client_.loop().remove(*this);
}

void EndpointsWatch::advance() {
    if (error_) return;
    if (list_ && list_->done()) return on_list();
    if (watch_) return on_watch();
    if (list_again_at_.passed()) list();
}

void EndpointsWatch::list() {
    list_again_at_ = Deadline::never();
    list_ = std::make_unique<Request>(client_, question_, deadline_, this);
}

void EndpointsWatch::list_later() {
    // So that a server (or a proxy) that ends every watch at once is not flooded.
    constexpr Millis list_again_after{200};
    list_again_at_ = Deadline::after(std::max(list_again_after, watch_ ? watch_->retry_after() : Millis(0)));
    watch_.reset();
    list_.reset();
}

void EndpointsWatch::on_list() {
    if (!list_->result()) {
        const Error& error = list_->result().error();
        // A certificate or a name that is wrong (they have a reason) will be wrong the next time too.
        const bool broken = error.code == ErrorCode::unreachable && error.reason.empty();
        const bool may_help =
            broken || error.code == ErrorCode::timeout || list_->status() == 429 || list_->status() >= 500;
        if (may_help) return list_later();
        error_ = error;
        return;
    }
    Result<Page<EndpointSlice>> page = parse_endpoint_slices(list_->body());
    list_.reset();
    if (!page) {
        error_ = page.error();
        return;
    }
    slices_ = std::move(page->items);
    changed_ = true;
    watch_ = std::make_unique<WatchStream>(client_, question_.path, question_.access, page->resource_version,
                                           deadline_.left(), *this);
}

void EndpointsWatch::on_watch() {
    const WatchStream::State state = watch_->move([this](std::string_view line) { return on_event(line); });
    if (state == WatchStream::State::failed)
        error_ = watch_->error();
    else if (state != WatchStream::State::open)
        list_later();
}

// False when the watch is of no more use.
bool EndpointsWatch::on_event(std::string_view line) {
    Result<SliceEvent> event = parse_slice_event(line);
    if (!event || event->type == "ERROR") return false;
    if (event->type == "BOOKMARK") return true;
    changed_ = true;
    std::vector<EndpointSlice>& slices = *slices_;
    const auto same = std::ranges::find(slices, event->slice.meta.name, [](const auto& one) { return one.meta.name; });
    if (event->type == "DELETED") {
        if (same != slices.end()) slices.erase(same);
    } else if (same != slices.end()) {
        *same = std::move(event->slice);
    } else {
        slices.push_back(std::move(event->slice));
    }
    return true;
}

std::string endpoints_text(const std::vector<EndpointSlice>& slices) {
    std::vector<std::string> all;
    for (const EndpointSlice& slice : slices)
        for (const Endpoint& endpoint : slice.endpoints)
            all.push_back(printable(endpoint.pod.empty() ? endpoint.address : endpoint.pod) +
                          (endpoint.ready ? " ready" : " not ready"));
    std::sort(all.begin(), all.end(), natural_less);
    return all.empty() ? "none" : fmt::format("{}", fmt::join(all, ", "));
}

Result<void> await_endpoints(Client& client, const std::string& ns, const std::string& service,
                             const std::function<bool(const std::vector<EndpointSlice>&)>& wanted, Deadline deadline) {
    EndpointsWatch watch(client, ns, service, deadline);
    bool met = false;
    const Result<void> ran = client.loop().run(
        [&] {
            if (watch.changed()) met = wanted(*watch.slices());
            return met || watch.error();
        },
        deadline);
    if (met) return {};
    if (watch.error()) return fail(*watch.error());
    if (ran.error().code != ErrorCode::timeout) return fail(ran.error());
    return fail(
        ErrorCode::timeout,
        fmt::format("timed out waiting for the endpoints of Service {} to change as expected", printable(service)),
        watch.slices() ? fmt::format("current endpoints: {}", endpoints_text(*watch.slices()))
                       : "the API server did not report the endpoints",
        Hint::kubectl("-n", ns, "get", "endpointslices", "-l", fmt::format("kubernetes.io/service-name={}", service)));
}

}  // namespace redisctl::kube
