// Lets one reading serve several safeguards of a planned failover, if redisctl is far from the instance.
//
// A step's postcondition, the next step's preconditions and the supersession rule ask the same questions in a row. This
// client reads the plan's nodes, Sentinels and routes in one round trip, and answers from that reading. Any other
// request, any pause, and InstanceClient::reading_lifetime() end the reading. After the first failure, every request
// is passed on as it is.
//
// A request that changes no role or route, and that can be repeated, is sent together with the next reading.
#pragma once

#include "changes/executor/instance_client.h"
#include "changes/plan/plan.h"

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace redisctl::changes {

class SharedReadingClient final : public InstanceClient {
  public:
    // `may_read_all`: false while a slow bystander would lengthen the write pause.
    SharedReadingClient(InstanceClient& client, const Plan& plan, std::function<bool()> may_read_all);

    void stop_sharing() { is_sharing_ = false; }

    Micros reading_lifetime() const override { return client_.reading_lifetime(); }
    void discard_reading() override { reading_.reset(); }

    std::vector<Answer> ask(std::span<const Ask> asks, Deadline deadline) override;
    Result<kube::Service> service(const std::string& name) override;
    Result<kube::Pod> pod(const std::string& name) override;
    Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& service) override;
    Result<void> await_endpoints(const std::string& service,
                                 const std::function<bool(const std::vector<kube::EndpointSlice>&)>& predicate,
                                 Deadline deadline) override;
    Result<void> pause(Millis duration) override;

    Result<void> check_lock() override { return client_.check_lock(); }
    std::vector<std::string> nodes_with_abandoned_changes() const override {
        return client_.nodes_with_abandoned_changes();
    }
    Answer ask_through(const net::HostPort& address, const Ask& ask, Deadline deadline) override {
        return direct().ask_through(address, ask, deadline);
    }
    Answer ask_as(const Ask& ask, const redis::Login& login, Deadline deadline) override {
        return direct().ask_as(ask, login, deadline);
    }
    Result<fleet::HistoryPart> history(const std::string& node, const fleet::HistoryRange& range,
                                       Deadline deadline) override {
        return direct().history(node, range, deadline);
    }
    Result<std::string> save_all(const std::string& node, const std::string& directory,
                                 const std::string& passphrase_file) override {
        return direct().save_all(node, directory, passphrase_file);
    }
    Result<std::optional<redis::Login>> login(const std::string& node) override { return direct().login(node); }
    Result<Secret> password(const PasswordAt& at) override { return direct().password(at); }
    Result<void> keep_password(const KeepPassword& keep) override { return direct().keep_password(keep); }
    Result<void> copy_keys(const CopyKeys& copy) override { return direct().copy_keys(copy); }
    Result<void> patch(ObjectKind kind, const std::string& name, const std::vector<kube::PatchOp>& ops) override {
        return direct().patch(kind, name, ops);
    }
    Result<void> annotate(const std::string& service, const std::map<std::string, std::string>& values) override {
        return direct().annotate(service, values);
    }
    Result<void> delete_pod(const std::string& name, const std::string& uid, kube::Grace grace) override {
        return direct().delete_pod(name, uid, grace);
    }
    Result<void> merge_patch(const MergePatch& patch) override { return direct().merge_patch(patch); }
    Result<kube::ConfigMapTexts> config_map(const std::string& name) override { return direct().config_map(name); }
    Result<void> patch_config_map(const std::string& name, const std::vector<kube::PatchOp>& ops) override {
        return direct().patch_config_map(name, ops);
    }

  private:
    InstanceClient& direct();
    bool covers(const Ask& ask) const;
    enum class Scope : uint8_t { servers, everything };
    // nullptr: the caller must ask by itself.
    const JointReading* current_reading(Scope scope);
    bool may_share() const;
    bool is_fresh() const;
    void read(const JointRequest& request, Deadline deadline);
    bool can_join_reading(std::span<const Ask> asks) const;
    // nullopt: the caller must ask by itself.
    std::optional<std::vector<Answer>> ask_with_reading(std::span<const Ask> asks, Deadline deadline);

    InstanceClient& client_;
    std::function<bool()> may_read_all_;
    JointRequest request_;
    std::optional<JointReading> reading_;
    TimePoint requested_at_;
    TimePoint objects_requested_at_;  // of the latest reading that included the Kubernetes objects
    bool has_objects_ = false;
    bool is_sharing_;
    bool has_paused_ = false;  // since the last reading
    int late_readings_ = 0;    // in a row
};

}  // namespace redisctl::changes
