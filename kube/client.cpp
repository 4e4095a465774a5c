#include "kube/client.h"

#include "base/text.h"
#include "kube/reads.h"
#include "kube/request.h"
#include "kube/resource.h"

#include <fmt/core.h>

#include <algorithm>
#include <tuple>

namespace redisctl::kube {

Client::Client(net::Loop& loop, ClusterConfig config, Millis request_timeout)
    : loop_(loop), config_(std::move(config)), credentials_(config_), request_timeout_(request_timeout) {
    tls_.ca_pem = config_.ca_pem;
    tls_.server_name = config_.tls_server_name;
    tls_.insecure = config_.insecure;
}

Result<void> Client::authenticate() {
    TRY_ASSIGN(identity_, credentials_.current());
    tls_.cert_pem = identity_.client_cert_pem;
    tls_.key_pem = identity_.client_key_pem;
    identity_number_++;
    return {};
}

Result<bool> Client::refresh(int used) {
    if (used != identity_number_) return true;
    if (renewal_failed_ && !renew_again_at_.passed()) return fail(*renewal_failed_);
    if (!credentials_.refresh()) return false;
    const TimePoint began = SteadyClock::now();
    const Result<void> renewed = authenticate();
    renewal_failed_ = renewed ? std::nullopt : std::optional(renewed.error());
    if (renewed) return true;
    const auto took = std::chrono::duration_cast<Millis>(SteadyClock::now() - began);
    renew_again_at_ = Deadline::after(std::max(Millis(1'000), 3 * took));
    return fail(renewed.error());
}

bool Client::adopt_credentials(const ClusterConfig& fresh) {
    const auto credentials_of = [](const ClusterConfig& config) {
        return std::tie(config.ca_pem, config.user.client_cert_pem, config.user.client_key_pem, config.user.token);
    };
    if (fresh.server != config_.server || credentials_of(fresh) == credentials_of(config_)) return false;
    config_.user = fresh.user;
    config_.ca_pem = fresh.ca_pem;
    tls_.ca_pem = fresh.ca_pem;
    credentials_ = Credentials(config_);
    warm_.clear();
    return authenticate().has_value();
}

net::TransferOptions Client::transfer_options(const std::string& path, Deadline deadline) const {
    net::TransferOptions options;
    options.url = config_.server + path;
    options.tls = &tls_;
    options.traces_path = true;
    options.proxy = config_.proxy.url;
    options.proxy_source = config_.proxy.source;
    options.connect_deadline = deadline;
    return options;
}

void Client::warm(size_t count) {
    net::TransferOptions options = transfer_options("", Deadline::never());
    options.connect_only = true;
    for (size_t i = 0; i < count; i++) warm_.push_back(std::make_unique<net::CurlStream>(loop_, options));
}

std::unique_ptr<net::Stream> Client::connect(Deadline deadline) {
    while (!warm_.empty()) {
        std::unique_ptr<net::CurlStream> stream = std::move(warm_.front());
        warm_.pop_front();
        std::string nothing, heard;
        if (stream->pump(nothing, heard) && heard.empty()) return stream;
    }
    net::TransferOptions options = transfer_options("", deadline);
    options.connect_only = true;
    return std::make_unique<net::CurlStream>(loop_, options);
}

std::string Client::host_header() const {
    const size_t start = config_.server.find("://") + 3;
    return config_.server.substr(start, config_.server.find('/', start) - start);
}

std::string Client::path_prefix() const {
    const size_t slash = config_.server.find('/', config_.server.find("://") + 3);
    return slash == std::string::npos ? "" : config_.server.substr(slash);
}

Fetch::Fetch(Client& client, std::string path, Access access, Consume consume, Restart restart)
    : client_(client),
      path_(std::move(path)),
      access_(std::move(access)),
      consume_(std::move(consume)),
      restart_(std::move(restart)) {
    client_.loop().add(*this);
    start();
}

Fetch::~Fetch() {
    client_.loop().remove(*this);
}

Error Fetch::too_late(std::string_view flag) const {
    return request_->too_late(flag);
}

void Fetch::wake_when_done(net::Task* task) {
    forget(task);
    waiters_.push_back(task);
}

void Fetch::forget(net::Task* task) {
    std::erase(waiters_, task);
}

void Fetch::start() {
    std::string path = path_;
    if (!next_.empty())
        path += fmt::format("{}continue={}", path.find('?') == std::string::npos ? "?" : "&", url_escaped(next_));
    request_ = std::make_unique<Request>(client_, Question{access_, std::move(path)}, Deadline::never(), this);
}

void Fetch::finish(Result<void> result) {
    result_ = std::move(result);
    done_ = true;
    request_.reset();
    for (net::Task* waiter : waiters_) client_.loop().wake(*waiter);
}

void Fetch::advance() {
    constexpr int max_restarts = 5;
    if (done_ || !request_->done()) return;
    if (!request_->result()) {
        if (request_->status() != 410 || next_.empty() || restarts_++ == max_restarts)
            return finish(fail(request_->result().error()));
        next_.clear();
        if (restart_) restart_();
        return start();
    }
    Result<std::string> next = consume_(request_->body());
    if (!next) {
        if (next.error().hint.empty())
            next.error().hint =
                "check that the cluster's server URL in the kubeconfig points to a Kubernetes API server";
        return finish(fail(std::move(next).error()));
    }
    if (next->empty()) return finish({});
    next_ = std::move(*next);
    start();
}

std::unique_ptr<Listing<Pod>> list_pods(Client& client, const std::string& ns, const std::string& selector,
                                        bool (*keep)(const Pod&)) {
    return list_objects(client, resource::pods, ns, parse_pods, selector, keep);
}

std::unique_ptr<Listing<Service>> list_services(Client& client, const std::string& ns) {
    return list_objects(client, resource::services, ns, parse_services);
}

std::unique_ptr<Listing<EndpointSlice>> list_endpoint_slices(Client& client, const std::string& ns) {
    return list_objects(client, resource::endpoint_slices, ns, parse_endpoint_slices);
}

std::unique_ptr<Listing<DisruptionBudget>> list_disruption_budgets(Client& client, const std::string& ns) {
    return list_objects(client, resource::disruption_budgets, ns, parse_disruption_budgets);
}

std::unique_ptr<Listing<NetworkPolicy>> list_network_policies(Client& client, const std::string& ns) {
    return list_objects(client, resource::network_policies, ns, parse_network_policies);
}

}  // namespace redisctl::kube
