// Connects redisctl to the model, and injects faults at chosen requests.
#pragma once

#include "model.h"
#include "stub_instance_client.h"

#include <cstdint>
#include <exception>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::simulation {

// Ends a command at once, as SIGKILL does.
struct Killed : std::exception {
    enum class Next : uint8_t { watchdog, status, abort };
    Killed(Next what, Millis after) : next(what), delay(after) {}
    Next next;
    Millis delay;
};

class SimulatedClient;

struct Fault {
    std::string name;
    std::function<void(SimulatedClient&)> begin;
    bool kills = false;
};

std::vector<Fault> faults_on(Platform platform);

using Schedule = std::map<size_t, const Fault*>;  // by the number of the request

class SimulatedClient final : public changes::StubInstanceClient {
  public:
    SimulatedClient(Model& instance, Schedule schedule) : model(instance), schedule_(std::move(schedule)) {}

    std::vector<changes::Answer> ask(std::span<const changes::Ask> asks, Deadline deadline) override;
    std::optional<changes::JointReading> read_jointly(const changes::JointRequest& request, Deadline deadline) override;
    Micros reading_lifetime() const override { return Millis(is_distant ? 2 : 0); }
    Result<void> pause(Millis duration) override;
    Result<fleet::HistoryPart> history(const std::string& node, const fleet::HistoryRange& range,
                                       Deadline deadline) override;
    Result<std::string> save_all(const std::string& node, const std::string& directory,
                                 const std::string& passphrase_file) override;
    Result<kube::Service> service(const std::string& name) override;
    Result<kube::Pod> pod(const std::string& name) override;
    Result<void> patch(changes::ObjectKind kind, const std::string& name,
                       const std::vector<kube::PatchOp>& ops) override;
    Result<void> annotate(const std::string& name, const std::map<std::string, std::string>& values) override;
    Result<kube::ConfigMapTexts> config_map(const std::string&) override { return kube::ConfigMapTexts{}; }
    Result<void> patch_config_map(const std::string&, const std::vector<kube::PatchOp>&) override { return {}; }
    Result<void> delete_pod(const std::string& name, const std::string& uid, kube::Grace grace) override;
    Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& name) override;
    Result<void> await_endpoints(const std::string& name, const EndpointsPredicate& predicate,
                                 Deadline deadline) override;

    // Outside the schedule, and in no time.
    changes::Answer answer(const changes::Ask& ask);

    Result<void> begin_api_request();

    void schedule(size_t request, const Fault& fault) { schedule_[request] = &fault; }

    Model& model;
    std::function<Result<void>()> check_authority = [] { return Result<void>(); };
    size_t requests = 0, commands = 0;
    bool is_traced = false;     // prints each command that changes a server
    bool is_distant = false;    // the executor shares its readings
    bool loses_answer = false;  // of the current request
    TimePoint cut_until{}, api_down_until{};

  private:
    void begin_request();
    void check_lock_is_free();
    Result<void> end_api_change() const;

    Schedule schedule_;
    bool is_joint_ = false;  // the current request is a part of the previous one
    Millis waited_{0};       // since the last change
};

std::string uid_of(const Model& model, size_t node);

}  // namespace redisctl::simulation
