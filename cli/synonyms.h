// The words of kubectl, patronictl and redis-cli for what redisctl calls otherwise. They are suggested, never run.
#pragma once

#include "base/environment.h"
#include "base/result.h"
#include "cli/registry.h"
#include "cli/words.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

// Errors: usage, with redisctl's command as the hint, if the words are a command of one of those tools.
// `shared`: the flags that all commands have.
Result<void> check_not_a_synonym(const std::vector<Word>& words, const KnownFlags& shared, const Commands& commands,
                                 const Environment& environment);

// Whether a word that is spelled much like a command means something else, as "unharden" and "demote-replica" do.
bool has_other_verb(std::string_view word, std::string_view command);

// The command, or the flag among `flags`, that a word is or nearly is: "dryrun", "statsu", "rollbak".
std::optional<std::string> command_or_flag_like(std::string_view word, const KnownFlags& flags);

// The one of the command's flags that stands for `flag`.
std::optional<std::string> flag_for_synonym(std::string_view flag, const KnownFlags& known);

// For a name that no instance has: in "guard status", it was meant as a subcommand. The usual hint would repeat the
// command for another instance, and so start a guard.
std::optional<Error> guessed_subcommand(std::string_view command, std::string_view instance);

}  // namespace redisctl::cli
