// A guess never inherits consent: what the user confirmed for one request must not confirm another one.
#pragma once

#include "cli/words.h"
#include "commands/command.h"

#include <vector>

namespace redisctl::cli {

// Whether the flags of a hint select a target or node that was not typed.
bool selects_another_target(const std::vector<Word>& hint, const std::vector<Word>& typed,
                            const std::vector<Option>& options);

// Whether the flags of a hint give a typed flag another value.
bool replaces_typed_value(const std::vector<Word>& hint, const std::vector<Word>& typed,
                          const std::vector<Option>& options);

// Removes the flags that answer a prompt in advance.
void drop_confirmation(std::vector<Word>& words);

// Also removes the flags that accept a loss of data.
void drop_consent(std::vector<Word>& words);

}  // namespace redisctl::cli
