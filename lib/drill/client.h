// One client of a drill: it writes or reads every ten milliseconds, finds the master in its own way, as applications
// do, and remembers when it was answered. Whoever has lost its master tries again every ten milliseconds, so that its
// time without an answer is the system's, and not that of its own patience.
#pragma once

#include "base/time.h"
#include "drill/exchange.h"
#include "drill/verdict.h"
#include "drill/whereabouts.h"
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
    const fleet::Node* fixed = nullptr;  // always this one, wherever it is; nullptr: whom the Sentinels name
    std::string master_name = {};        // of the master in Sentinel
    bool may_fail = false;               // nobody asked for it: without an answer it is not measured
    // As Lettuce and ioredis: it leaves a connection only when that is closed, not for silence or an error reply.
    bool keeps_connection = false;
};

class Client {
  public:
    enum class Does { writes, reads };

    // Context, whereabouts and the fixed node outlive it. Its keys are PREFIX:NUMBER.
    Client(Context& context, const Whereabouts& whereabouts, Way way, Does does, std::string prefix);

    // Goes on with whatever it is at, without waiting. Called by the loop, every few milliseconds.
    void tick(TimePoint now);
    // Closes its connections.
    void end();

    const Way& way() const { return way_; }
    Does does() const { return does_; }
    const Answers& answers() const { return answers_; }
    std::string key(int64_t number) const { return prefix_ + ':' + std::to_string(number); }
    int64_t last_number() const { return number_; }  // of its keys; it may have been written, and not acknowledged

  private:
    struct Try {
        std::unique_ptr<fleet::Node> to;  // older than the exchange
        Exchange exchange;
        int64_t number = 0;                   // of the key
        bool failed = false, served = false;  // served: it has answered before
    };

    bool hear(Try& one, TimePoint now);
    void ask(Try& one, TimePoint now);
    void look_for_master(TimePoint now);
    void try_at(const fleet::Node& place, TimePoint now);

    Context& context_;
    const Whereabouts& whereabouts_;
    const Way way_;
    const Does does_;
    const std::string prefix_;
    Answers answers_;
    std::vector<Try> tries_;  // one, as long as it is answered
    std::vector<Question> sentinels_;
    std::vector<std::optional<fleet::Node>> named_;  // by each of the Sentinels, since the last answer of a master
    int64_t number_ = 0;
};

}  // namespace redisctl::drill
