// The journal of one operation: what was meant, before it was done. Append-only, a JSON document a line, fsync before
// every change; no secrets. It tells resume what was intended and which values to give back; what is true is observed.
// Place: ${XDG_STATE_HOME:-~/.local/state}/redisctl/ops/<operation>.jsonl, locked (fcntl F_OFD_SETLK) by the process
// that writes it: whoever gets that lock knows that the others who wrote it have ended.
#pragma once

#include "base/environment.h"
#include "base/fd.h"
#include "base/result.h"
#include "changes/plan/plan.h"
#include "changes/plan/same_system.h"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace redisctl::changes {

constexpr std::string_view ended_meanwhile = "ENDED";

class Journal {
  public:
    // A new one, with the plan as its first record. `goes_on_by`: as of Recorded. Errors: refused, when it cannot be
    // written: no change without it.
    static Result<Journal> create(const Environment& environment, const std::string& operation, const Plan& plan,
                                  const std::string& goes_on_by = {});
    // Appends to one that is there. Errors: refused, when it cannot be written, (reason LOCKED) when its run lives, or
    // (ended_meanwhile) when that has ended it.
    static Result<Journal> reopen(const Environment& environment, const std::string& path,
                                  const std::string& operation);

    const std::string& path() const { return path_; }
    const std::string& operation() const { return operation_; }

    // On disk when it returns. Errors: io.
    Result<void> intend(const std::string& step, bool undo = false);
    // What came of it; written, not waited for: what is true is observed anyway.
    void note(const nlohmann::ordered_json& record);
    // The same where it cannot be observed: on disk when it returns. Errors: io.
    Result<void> keep(const nlohmann::ordered_json& record);
    // On disk when it returns: nothing is left to do.
    Result<void> end(const nlohmann::ordered_json& result);

  private:
    Journal(Fd file, std::string path, std::string operation)
        : file_(std::move(file)), path_(std::move(path)), operation_(std::move(operation)) {}
    Result<void> append(nlohmann::ordered_json record, bool on_disk);

    Fd file_;
    std::string path_, operation_;
};

// One operation as its journal tells it.
struct Recorded {
    // Its plan cannot be read, and why: it is known at most whose it is. Nobody can finish it or undo it.
    std::optional<Error> unreadable;
    std::string operation, path, started;  // RFC 3339
    int64_t written = 0;                   // last, by the file's clock: orders those that began in one second
    Plan plan;
    std::set<std::string> intended;  // steps that may have been done
    std::string last_step;
    std::optional<int64_t> final_offset;  // of the old master, read behind its fence
    std::set<std::string> holders;  // who wrote it, as their locks name them: see holder_identity
    bool running = false;           // one of them is still at work
    bool ended = false;
    std::string outcome;  // of the result; empty while it has not ended
    std::string ended_at;
    // The line that goes on with it; empty: `resume` does. Such a one has borrowed nothing, so that it is in nobody's
    // way until then.
    std::string goes_on_by;
    std::string undone_by;  // the line that brings back what it has replaced; empty: there is none
    bool names_saved_data = false;  // a safety backup, or writes that a demoted master had
    struct Place {
        uint64_t done = 0, of = 0;
    };
    std::optional<Place> place;  // how far its last step came, where it says that
};

// Not over, and nobody is at work on it: it was killed, or it ended where its own command can go on with it.
bool is_left(const Recorded& recorded);

// The holder of a lock was a process of this machine, and its journal shows that it has left no temporary setting.
bool has_ended_harmlessly(const Environment& environment, const std::string& holder);

// Whether this command writes the keys of a backup to the master.
bool restores_keys(std::string_view command);

// "3f9c1a…": 12 hexadecimal digits, new each time.
std::string new_operation();

std::string journal_folder(const Environment& environment);
std::string journal_path(const Environment& environment, const std::string& operation);
// All that stands in one. Errors: not_found. A half-written line (the disk was full, the machine died) is ignored.
Result<std::vector<nlohmann::ordered_json>> read_records(const std::string& path);
// Also of one whose plan cannot be read. Errors: not_found.
Result<Recorded> read_damaged_journal(const std::string& path);
// Errors: also protocol.
Result<Recorded> read_journal(const std::string& path);
// Why it cannot be taken up again.
Error is_finished(const Recorded& recorded);
// Is it about this system? Also true where it cannot be read whose it is.
bool concerns(const Recorded& recorded, const SystemId& system);
// Not over, and past its point of no return this node was made the master, or was about to be.
bool made_master(const Recorded& recorded, const std::string& node);

}  // namespace redisctl::changes
