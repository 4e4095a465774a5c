// Which Redis and Sentinel processes a pod runs, as its spec shows it: names, ports, images and commands are hints; the
// replies of the processes decide later.
#pragma once

#include "base/hint.h"
#include "fleet/node.h"
#include "kube/objects.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::fleet {

struct Process {
    NodeKind kind = NodeKind::redis;
    const kube::Container* container = nullptr;  // of the pod
    bool asleep = false;                         // diagnostic mode: the container only sleeps
};

// Redis first, then Sentinel; empty when the pod runs neither (exporters, proxies, clients, a redis-cli in a Redis
// image).
std::vector<Process> processes(const kube::Pod& pod);

// The container of the node's process: two of a kind in one pod are told apart by its name. Empty if there is none.
std::string container_of(const kube::Pod& pod, const Node& node);

// Which run of a container. While none runs, the latest is the one that has ended.
enum class ContainerRun : uint8_t { latest, previous };

// The command that prints the end of a container's log.
Hint log_command(std::string_view ns, std::string_view pod, std::string_view container,
                 ContainerRun run = ContainerRun::latest);

// Does the pod count at all? No: finished, a Helm test, one that redisctl made for a moment
// (restore/pod_spec.h), or a failed one that its controller has replaced.
bool counts(const kube::Pod& pod);

// Splits at blanks, quotes and shell punctuation. The words point into `script`.
std::vector<std::string_view> script_words(std::string_view script);

// The script_words() of command and args.
std::vector<std::string_view> words(const kube::Container& container);

// The word after the last `option`; empty when there is none.
std::string_view option(const std::vector<std::string_view>& words, std::string_view option);

// The literal value of an environment variable; empty when absent or not literal.
std::string_view env_value(const kube::Container& container, std::string_view name);

// The innermost mount that contains the path; nullptr: it is in the container's own file system.
const kube::VolumeMount* mount_of(const kube::Container& container, std::string_view inside);

// Whether the pod shows that a restarted server does not take its role from what CONFIG REWRITE writes to
// `config_file`: the volume is read-only, or the start command always replaces the file or sets the role. An emptyDir
// and an init container do not count, because the file survives a restart of the container. Neither does a path outside
// the mounts, which may be a symbolic link.
bool loses_rewritten_config(const kube::Pod& pod, std::string_view config_file);

// Where the process listens: arguments, then environment, then container ports, then 6379 or 26379. With `tls` the TLS
// port.
uint16_t listening_port(const Process& process, bool tls);

}  // namespace redisctl::fleet
