#include "rebuild/data_files.h"

#include "session/node_container.h"

#include <fmt/core.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace redisctl::rebuild {

namespace {

constexpr const char* volume_mount_path = "/redisctl-volume";

// Arguments: the data directory, the directory for the originals, and the names of the server's files.
constexpr std::string_view script_start = R"sh(set -e
cd "$1"
aside=$2
shift 2
found=
for file in "$@" *.aof *.rdb; do
  if [ -e "$file" ]; then found=yes; fi
done
if [ -z "$found" ]; then echo "the data directory has no AOF or RDB file"; exit 1; fi
)sh";

constexpr std::string_view measure_script = R"sh(
aof=0 rdb=0
for file in "$@"; do
  [ -e "$file" ] || continue
  size=$(du -sk "./$file")
  size=${size%%[!0-9]*}
  case $file in *.rdb) rdb=$((rdb + size)) ;; *) aof=$((aof + size)) ;; esac
done
usage=$(df -Pk .)
set -- $usage
shift $(($# - 3))
echo "$1 $aof $rdb"
)sh";

// A file with another name may be somebody's backup, or the damaged file if no node reports its settings.
constexpr std::string_view discard_script = R"sh(
deleted=
for file in "$@"; do
  if [ -e "$file" ]; then rm -rf "./$file"; deleted="$deleted $file"; fi
done
for file in *.aof *.rdb; do
  if [ -e "$file" ]; then mkdir -p "$aside"; mv "$file" "$aside/"; fi
done
kept=
if [ -d "$aside" ]; then kept="; moved to $aside: $(ls "$aside")"; fi
echo "deleted:${deleted:- nothing}"$kept
)sh";

constexpr std::string_view set_aside_script = R"sh(
mkdir "$aside"
for file in "$@" *.aof *.rdb; do
  if [ -e "$file" ]; then mv "$file" "$aside/"; fi
done
echo "set aside:" $(ls "$aside")
)sh";

// The kubelet may start the server at any moment, so the one repaired file replaces its original by a rename.
constexpr std::string_view repair_script = R"sh(
mkdir "$aside"
give_up() { rm -rf "$aside"; echo "$1"; exit 1; }
check=$(command -v valkey-check-aof || command -v redis-check-aof) || give_up "the image has no redis-check-aof"
aof=
for file in "$@" *.aof; do
  if [ -d "$file" ]; then aof=$file; break; fi
  case $file in *.rdb) ;; *) if [ -f "$file" ] && [ -z "$aof" ]; then aof=$file; fi ;; esac
done
[ -n "$aof" ] || give_up "the data directory has no AOF"
mkdir "$aside/copy"
cp -pR "$aof" "$aside/copy/" || give_up "the volume has no room for a copy of the AOF"
entry=$aside/copy/$aof
if [ -d "$entry" ]; then entry=$(ls "$entry"/*.manifest) || give_up "the AOF has no manifest"; fi
echo y | "$check" --fix "$entry" || give_up "the AOF cannot be repaired"
"$check" "$entry" >/dev/null || give_up "the AOF is still damaged after the repair"
for file in "$aof" "$aof"/*; do
  [ -f "$file" ] || continue
  before=$(wc -c <"$file")
  after=$(wc -c <"$aside/copy/$file")
  [ "$before" -ne "$after" ] || continue
  ln "$file" "$aside/" 2>/dev/null || cp -p "$file" "$aside/" || give_up "the volume has no room for the original AOF"
  mv "$aside/copy/$file" "$file"
  rm -rf "$aside/copy"
  echo "cut $((before - after)) of $((before)) bytes from the end of $file"
  exit 0
done
give_up "redis-check-aof finds no damage that it can repair"
)sh";

std::string setting_of_other_nodes(const InstanceState& state, std::string_view name) {
    for (const NodeState& node : state.nodes)
        if (const std::string* value = node.find_setting(name)) return *value;
    return {};
}

const kube::Volume* volume_of(const kube::Pod& pod, const kube::VolumeMount& mount) {
    const auto volume = std::ranges::find(pod.volumes, mount.volume, &kube::Volume::name);
    return volume == pod.volumes.end() ? nullptr : &*volume;
}

std::string likely_data_directory(const InstanceState& state, const kube::Pod& pod, const kube::Container& container) {
    const std::string of_others = setting_of_other_nodes(state, "dir");
    const std::string of_arguments(fleet::option(fleet::words(container), "--dir"));
    for (const std::string& directory : {of_arguments, of_others, std::string("/data")})
        if (!directory.empty() && mount_of(container, directory) != nullptr) return directory;
    std::vector<std::string> claims;
    for (const kube::VolumeMount& mount : container.mounts)
        if (const kube::Volume* volume = volume_of(pod, mount); volume != nullptr && !volume->pvc.empty())
            claims.push_back(mount.path);
    return claims.size() == 1 ? claims.front() : std::string();
}

kube::EphemeralContainer script_container(const fleet::Node& node, const DataFiles& files, std::string_view body,
                                          const std::string& operation) {
    const std::string script = fmt::format("{}{}", script_start, body);
    std::vector<std::string> command{
        "sh", "-c", script, "sh", volume_mount_path + files.volume_path, aside_directory(operation)};
    command.insert(command.end(), files.names.begin(), files.names.end());
    return {node.ns,         node.pod,     node.uid,          "redisctl-" + operation,
            files.container, files.volume, volume_mount_path, std::move(command)};
}

}  // namespace

Result<DataFiles> locate_data_files(const InstanceState& state, const fleet::Node& node, const std::string& given) {
    const kube::Pod& pod = *pod_of(state, node);
    const auto container = std::ranges::find(pod.containers, container_of(pod, node), &kube::Container::name);
    const bool has_container = container != pod.containers.end();
    const std::string directory =
        given.empty() && has_container ? likely_data_directory(state, pod, *container) : given;
    const kube::VolumeMount* mount = has_container && !directory.empty() ? mount_of(*container, directory) : nullptr;
    if (mount == nullptr)
        return fail(Error{ErrorCode::refused, fmt::format("cannot find the data volume of {}", node.name),
                          "no volume is mounted at its data directory", Hint::again("--data-dir", "DIR"), "NO_VOLUME"});

    const kube::Volume* volume = volume_of(pod, *mount);
    const std::string below_mount = directory.substr(std::min(mount->path.size(), directory.size()));
    DataFiles files{container->name, mount->volume, directory, fmt::format("/{}/{}", mount->sub_path, below_mount)};
    files.outlives_pod = volume != nullptr && (!volume->pvc.empty() || volume->type == "hostPath");
    for (const char* name : {"appenddirname", "appendfilename", "dbfilename"})
        if (std::string value = setting_of_other_nodes(state, name); !value.empty()) files.names.push_back(value);
    for (const char* name : {"appendonlydir", "appendonly.aof", "dump.rdb"})
        if (std::ranges::count(files.names, name) == 0) files.names.emplace_back(name);
    if (volume != nullptr) files.claim = volume->pvc;
    return files;
}

std::string aside_directory(const std::string& operation) {
    return "redisctl-damaged-" + operation;
}

kube::EphemeralContainer file_container(const fleet::Node& node, const DataFiles& files, FileAction action,
                                        const std::string& operation) {
    if (action == FileAction::repair) return script_container(node, files, repair_script, operation);
    if (action == FileAction::discard) return script_container(node, files, discard_script, operation);
    return script_container(node, files, set_aside_script, operation);
}

kube::EphemeralContainer measuring_container(const fleet::Node& node, const DataFiles& files,
                                             const std::string& operation) {
    kube::EphemeralContainer container = script_container(node, files, measure_script, operation);
    container.name += "-measure";
    return container;
}

}  // namespace redisctl::rebuild
