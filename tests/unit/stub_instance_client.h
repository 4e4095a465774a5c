// An InstanceClient on which every request fails. A test overrides the calls that it needs.
#pragma once

#include "changes/executor/instance_client.h"

namespace redisctl::changes {

class StubInstanceClient : public InstanceClient {
  public:
    using EndpointsPredicate = std::function<bool(const std::vector<kube::EndpointSlice>&)>;
    static std::unexpected<Error> down() { return fail(ErrorCode::unreachable, "no connection"); }

    Answer ask_through(const net::HostPort&, const Ask&, Deadline) override { return down(); }
    Result<fleet::HistoryPart> history(const std::string&, const fleet::HistoryRange&, Deadline) override {
        return down();
    }
    Result<std::string> save_all(const std::string&, const std::string&, const std::string&) override { return down(); }
    Result<std::optional<redis::Login>> login(const std::string&) override { return down(); }
    Result<Secret> password(const PasswordAt&) override { return down(); }
    Result<void> keep_password(const KeepPassword&) override { return down(); }
    Result<void> copy_keys(const CopyKeys&) override { return down(); }
    Answer ask_as(const Ask&, const redis::Login&, Deadline) override { return down(); }
    Result<void> check_lock() override { return {}; }
    Result<kube::Service> service(const std::string&) override { return down(); }
    Result<kube::Pod> pod(const std::string&) override { return down(); }
    Result<void> patch(ObjectKind, const std::string&, const std::vector<kube::PatchOp>&) override { return down(); }
    Result<void> annotate(const std::string&, const std::map<std::string, std::string>&) override { return down(); }
    Result<std::vector<kube::EndpointSlice>> endpoints(const std::string&) override { return down(); }
    Result<void> await_endpoints(const std::string&, const EndpointsPredicate&, Deadline) override { return down(); }
    Result<void> delete_pod(const std::string&, const std::string&, kube::Grace) override { return down(); }
    Result<void> merge_patch(const MergePatch&) override { return down(); }
    Result<kube::ConfigMapTexts> config_map(const std::string&) override { return down(); }
    Result<void> patch_config_map(const std::string&, const std::vector<kube::PatchOp>&) override { return down(); }
};

}  // namespace redisctl::changes
