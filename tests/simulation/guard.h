// A guard and its standby on the model. The loop is the real one; this provides its I/O.
#pragma once

#include "guard/reconciler.h"
#include "guard_io.h"

#include <memory>
#include <string>

namespace redisctl::simulation {

inline constexpr Millis guard_failover_after{10'000};

class SimulatedGuard {
  public:
    SimulatedGuard(SimulatedClient& client, const Environment& environment,
                   guard::GuardOptions options = {.failover_after = guard_failover_after});

    // One poll with its actions, and the pause after it.
    void step();

    // The next guard has only what the Lease has stored.
    void stop_for(Millis duration);
    bool is_active() const { return process_ != nullptr && io_.has_valid_lease(); }
    bool is_saving() const { return io_.is_saving(); }
    // About the instance's present state.
    bool has_alarm() const;

    // What the guard has said about lost writes since the last call.
    struct LossReports {
        bool has_warning = false, has_note = false;
        std::string saved_files;
    };
    LossReports take_loss_reports();

  private:
    class Console final : public changes::ChangeObserver {
      public:
        explicit Console(const SimulatedClient& client) : client_(client) {}
        void step(const std::string&, int, const changes::StepReport& report, const std::string& sentence) override;

      private:
        const SimulatedClient& client_;
    };

    struct Process {
        Process(SimulatedIo& io, const guard::GuardOptions& options, Console& console)
            : log(console, "guard"), reconciler(io, options, guard::GuardMode::repairs_roles, log, colocation) {}

        guard::GuardLog log;
        guard::Colocation colocation;
        guard::Reconciler reconciler;
    };

    SimulatedClient& client_;
    const guard::GuardOptions options_;
    Console console_{client_};
    SimulatedIo io_;
    std::unique_ptr<Process> process_;
    TimePoint starts_at_{};
};

}  // namespace redisctl::simulation
