#include "guard.h"

#include "model/lost_writes.h"
#include "rules/saved_writes.h"

#include <fmt/core.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace redisctl::simulation {

namespace {

// The Lease's lifetime, and the standby's next look at it.
constexpr Millis guard_takeover{12'000};

}  // namespace

SimulatedGuard::SimulatedGuard(SimulatedClient& client, const Environment& environment, guard::GuardOptions options)
    : client_(client), options_(std::move(options)), io_(client, environment) {}

void SimulatedGuard::step() {
    if (SteadyClock::now() < starts_at_) return client_.model.advance(options_.interval);
    try {
        if (!process_) {
            if (!io_.take_lease()) return client_.model.advance(options_.interval);
            process_ = std::make_unique<Process>(io_, options_, console_);
        }
        if (!process_->reconciler.step()) throw std::logic_error("the model has no guard that could take the Lease");
        process_->reconciler.pause();
    } catch (const Killed&) {
        stop_for(guard_takeover);
    }
}

void SimulatedGuard::stop_for(Millis duration) {
    starts_at_ = SteadyClock::now() + duration;
    process_.reset();
    io_.end_process();
}

bool SimulatedGuard::has_alarm() const {
    return process_ && std::ranges::any_of(process_->log.alarms().open(), [](const auto& entry) {
               return entry.second.reason != "WRITES_LOST" && entry.second.reason != "SAVE_NOT_COPIED";
           });
}

SimulatedGuard::LossReports SimulatedGuard::take_loss_reports() {
    LossReports reports;
    for (auto& [name, service] : client_.model.services) {
        for (const model::LostWrites& event :
             model::parse_lost_writes(service.annotations[model::lost_writes_annotation]))
            (event.is_loss() ? reports.has_warning : reports.has_note) = true;
        reports.saved_files += service.annotations[rules::saved_writes_annotation];
        service.annotations.erase(model::lost_writes_annotation);
        service.annotations.erase(rules::saved_writes_annotation);
    }
    return reports;
}

void SimulatedGuard::Console::step(const std::string& operation, int, const changes::StepReport& report,
                                   const std::string& sentence) {
    if (!client_.is_traced || operation != "guard") return;
    const auto seconds =
        std::chrono::duration<double>(SteadyClock::now().time_since_epoch() - std::chrono::hours(1)).count();
    if (report.error)
        fmt::print("{:6.1f} {} {}: {} ({})\n", seconds, report.id, report.error->name(), report.error->message,
                   report.error->cause);
    else if (!sentence.empty())
        fmt::print("{:6.1f} {}\n", seconds, sentence);
}

}  // namespace redisctl::simulation
