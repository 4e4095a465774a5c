#include "session/migration_journals.h"

#include "changes/executor/executor.h"
#include "session/journal_directory.h"

#include <string>
#include <utility>

namespace redisctl::migrate {

std::vector<changes::Recorded> recorded_migrations(const Environment& environment) {
    using namespace changes;
    const auto is_migration = [](const JournalSummary& one) { return one.command.starts_with("migrate "); };
    std::vector<Recorded> journals = read_journals(environment, all_journals, is_migration);
    std::erase_if(journals, [](const Recorded& change) {
        return change.unreadable || change.outcome == outcome_name(Outcome::rolled_back) ||
               change.outcome == outcome_name(Outcome::refused);
    });
    return journals;
}

Hint::Words flags_of(const fleet::OtherSystem& system) {
    std::vector<std::string> words;
    for (const auto& [flag, value] : {std::pair{"--to-context", &system.context},
                                      {"--to-kubeconfig", &system.kubeconfig},
                                      {"--to-namespace", &system.ns},
                                      {"--to-instance", &system.instance}})
        if (!value->empty()) words.insert(words.end(), {flag, *value});
    return words;
}

}  // namespace redisctl::migrate
