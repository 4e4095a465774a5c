// Connects the executor to the model, and injects faults at chosen requests.
#pragma once

#include "model.h"
#include "stub_instance_client.h"

#include <exception>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace redisctl::simulation {

// Ends a run at once, as SIGKILL does. The next run begins after `delay`.
struct Killed : std::exception {
    Killed(Millis after, bool by_abort) : delay(after), aborts(by_abort) {}
    Millis delay;
    bool aborts;
};

class SimulatedClient;

struct Fault {
    std::string name;
    std::function<void(SimulatedClient&)> begin;
};

const std::vector<Fault>& all_faults();

using Schedule = std::map<size_t, const Fault*>;  // by the number of the request

class SimulatedClient final : public changes::StubInstanceClient {
  public:
    SimulatedClient(Model& instance, Schedule schedule) : model(instance), schedule_(std::move(schedule)) {}

    std::vector<changes::Answer> ask(std::span<const changes::Ask> asks, Deadline deadline) override;
    Result<void> pause(Millis duration) override;
    Result<kube::Service> service(const std::string& name) override;
    Result<void> patch(changes::ObjectKind kind, const std::string& name,
                       const std::vector<kube::PatchOp>& ops) override;
    Result<std::vector<kube::EndpointSlice>> endpoints(const std::string& name) override;
    Result<void> await_endpoints(const std::string& name, const EndpointsPredicate& predicate,
                                 Deadline deadline) override;

    Model& model;
    size_t requests = 0;
    bool counts_requests = true;  // false: no fault begins
    bool loses_answer = false;    // of the current request
    TimePoint cut_until{}, api_down_until{};

  private:
    void begin_request();
    Result<void> begin_api_request();
    changes::Answer answer(const changes::Ask& ask);

    const Schedule schedule_;
};

}  // namespace redisctl::simulation
