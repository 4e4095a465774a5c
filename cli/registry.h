// The table of commands.
#pragma once

#include "commands/command.h"
#include "session/globals.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

using Commands = std::vector<const Command*>;

// In the order of commands.def.
const Commands& all_commands();

// Every kind of document that has a schema.
schema::Kinds document_kinds();

// By its name, by one of its aliases, or by either with "redis-" before it, as the make targets were called; nullptr
// when there is none. A name of two words may also be written as one: "haproxy-check".
const Command* find_command(const Commands& commands, std::string_view word);

// The name as one word, for files and for what takes no blanks: "haproxy check" → "haproxy-check".
std::string one_word(std::string_view name);

// Commands of two words that share the first: "haproxy" has "check" and "generate". The first word alone may be a
// command too: "sentinel".
struct Family {
    std::string name;
    std::vector<const Command*> members;
    static std::string_view member_name(const Command& command);  // "check"
};
std::optional<Family> find_family(const Commands& commands, std::string_view name);

// Does it take the name of an instance as its argument? Those that ask servers do, where they want no other one.
bool takes_instance(const Command& command, const Spec& spec, const Commands& commands);

// Fills the spec with what the command declares. A changing command also gets --dry-run, --yes, --confirm and --step,
// which are parsed into `change`.
void bind_command(const Command& command, Spec& spec, ChangeFlags& change);
// For those who only read the options.
void bind_command(const Command& command, Spec& spec);

// What it declares, for those who show it: with that argument, and with targets that must not be used.
Spec shown_spec(const Command& command, const Commands& commands);

}  // namespace redisctl::cli
