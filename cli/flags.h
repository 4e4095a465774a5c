// The flags that commands share, as data for the parser, the help, the completions and the man pages; and what their
// values mean.
#pragma once

#include "base/result.h"
#include "commands/command.h"
#include "output/format.h"
#include "output/output.h"
#include "output/terminal.h"
#include "session/globals.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::cli {

// The values as they were typed; the options of shared_flags() write here.
struct TypedFlags {
    ChangeFlags change;
    std::string ns, selector, instance, master_name, system, config;
    std::vector<std::string> nodes, hosts, sentinels, as_groups, ignored;
    bool all_namespaces = false;
    std::string context, kubeconfig, as, request_timeout, tls_server_name, via;
    bool insecure_skip_tls_verify = false;
    PasswordFlags redis, sentinel;
    bool tls = false, insecure = false, read_only = false;
    std::string cacert, cert, key, sni, timeout;
    std::string format, fail_on, color;
    std::vector<std::string> words;      // those but the output's, as argv had them
    std::vector<std::string> own_words;  // the command's own flags and arguments
    bool json = false, no_headers = false, quiet = false, verbose = false, help = false;
    bool traces = false;  // -v was given twice
};

inline constexpr std::string_view kOutputFlags = "Output";
inline constexpr std::string_view result_format = "result";

struct FlagGroup {
    std::string_view title;
    std::vector<Option> options;
};

// Those that the command takes, in the order of the help. `typed` must outlive what is returned.
std::vector<FlagGroup> shared_flags(TypedFlags& typed, Uses uses, Group group);

// A command's own options, then the shared ones. By default, all that may precede a command's name.
std::vector<Option> all_options(std::vector<Option> own, TypedFlags& typed, Uses uses = Uses::target,
                                Group group = Group::judge);

// Everything checked, except what needs a file or the network.
struct CheckedFlags {
    Globals globals;
    output::Format format = output::Format::table;
    bool prints_result = false;  // -o result: the command runs as with --json, and its documents are summarized
    std::optional<output::JsonPath> path;
    std::vector<output::CustomColumn> columns;
    output::Headers headers = output::Headers::shown;
    output::ColorWhen color = output::ColorWhen::automatic;
    output::Verbosity verbosity = output::Verbosity::normal;
    bool traces = false;
    bool read_only = false;  // --read-only: as $REDISCTL_READ_ONLY
};

// Errors (usage): a value that is none of its kind, flags that contradict one another (both are named), one without the
// other that it needs.
Result<CheckedFlags> check(const TypedFlags& typed);

}  // namespace redisctl::cli
