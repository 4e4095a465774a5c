// A test client of a drill. It writes or reads every 10 ms, discovers the master as an application would, and records
// the reply times. After losing the master it retries every 10 ms, so that the measured downtime is the instance's, not
// the client's timeout.
#pragma once

#include "base/time.h"
#include "drill/address_tracker.h"
#include "drill/exchange.h"
#include "drill/verdict.h"
#include "fleet/node.h"
#include "session/context.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace redisctl::drill {

// How it finds the master.
struct Way {
    std::string name;                    // "sentinel", "node", "haproxy"
    const fleet::Node* fixed = nullptr;  // always this node, even if it moves; nullptr: ask the Sentinels
    std::string master_name = {};        // of the master in Sentinel
    bool may_fail = false;               // not requested by the user, so it is skipped if it gets no reply
    // As Lettuce and ioredis: it leaves a connection only when that is closed, not for silence or an error reply.
    bool keeps_connection = false;
};

class Client {
  public:
    enum class Does { writes, reads };

    // `context`, `tracker` and the fixed node must outlive the client. Its keys are PREFIX:NUMBER.
    Client(Context& context, const AddressTracker& tracker, Way way, Does does, std::string prefix);

    // Advances the client without blocking. The event loop calls it every few milliseconds.
    void tick(TimePoint now);
    // Closes its connections.
    void end();

    const Way& way() const { return way_; }
    Does does() const { return does_; }
    const Answers& answers() const { return answers_; }
    std::string key(int64_t number) const { return prefix_ + ':' + std::to_string(number); }
    int64_t last_number() const { return number_; }  // the last key number; may be written but unacknowledged

  private:
    struct Try {
        std::unique_ptr<fleet::Node> to;  // must outlive the exchange
        Exchange exchange;
        int64_t number = 0;                   // of the key
        bool failed = false, served = false;  // served: it has answered before
    };

    bool hear(Try& one, TimePoint now);
    void ask(Try& one, TimePoint now);
    void look_for_master(TimePoint now);
    void try_at(const fleet::Node& place, TimePoint now);

    Context& context_;
    const AddressTracker& tracker_;
    const Way way_;
    const Does does_;
    const std::string prefix_;
    Answers answers_;
    std::vector<Try> tries_;  // only one while replies arrive
    std::vector<Question> sentinels_;
    // the master that each Sentinel has reported since the last reply from a master
    std::vector<std::optional<fleet::Node>> named_;
    int64_t number_ = 0;
};

}  // namespace redisctl::drill
