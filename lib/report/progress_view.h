// The lines that a running change prints: one for each milestone or step. Pure.
#pragma once

#include "output/table.h"
#include "report/milestones.h"
#include "runner/documents.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl {

// A running step without its ID: "(up to 10 s) Wait until …". The limit comes first, because a long line is cut.
std::string running_step_text(const std::string& id, const std::string& what);

class ProgressView {
  public:
    // Announces the plan of the next operation, which may be a part of a running one.
    void expect(const changes::ShownPlan& shown);

    // What to print when a step has ended; often nothing. `what` is that of ChangeObserver::step().
    std::vector<output::Cell> lines_for(const std::string& operation, const changes::StepReport& report,
                                        const std::string& what);

    // "Step 3 of 10"; "Next step" for a resumed operation, whose plan is not announced.
    std::string position_of(const std::string& step) const;

  private:
    struct Operation {
        std::vector<Milestone> milestones;             // with the steps that are still to come
        std::map<std::string, std::string> sentences;  // by step
    };

    Operation expected_;
    std::map<std::string, Operation> operations_;
    std::map<std::string, std::string> positions_;
};

}  // namespace redisctl
