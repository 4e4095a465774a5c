#include "observe/config_sources.h"

#include "base/text.h"
#include "fleet/process.h"
#include "kube/config_map.h"
#include "kube/failover_wishes.h"
#include "observe/operators.h"

#include <fmt/core.h>

#include <optional>

namespace redisctl {

namespace {

using Kind = ConfigSource::Kind;

constexpr Millis sources_read_in{10'000};

// A Sentinel configuration file contains no Redis settings.
bool is_of_sentinel(std::string_view key) {
    return lower(key).find("sentinel") != std::string::npos;
}

// Without a command the image's entrypoint runs. The Redis image passes the arguments to redis-server.
std::vector<std::string> words_of(const kube::Container& container) {
    std::vector<std::string> words = container.command;
    if (words.empty() && !container.args.empty() && container.args.front().starts_with("--"))
        words.emplace_back("redis-server");
    words.insert(words.end(), container.args.begin(), container.args.end());
    return words;
}

using FilesByConfigMap = std::map<std::string, std::vector<ConfigSource>>;

std::vector<ConfigSource> sources_in_pod(const kube::Pod& pod, const FilesByConfigMap& files) {
    std::vector<ConfigSource> sources;
    for (const kube::Volume& volume : pod.volumes)
        if (const auto mounted = files.find(volume.config_map); mounted != files.end())
            sources.insert(sources.end(), mounted->second.begin(), mounted->second.end());
    for (const fleet::Process& process : fleet::processes(pod))
        if (process.kind == fleet::NodeKind::redis)
            sources.push_back({Kind::command_line, fmt::format("command line of container {}", process.container->name),
                               redis::directives_of_command(words_of(*process.container))});
    return sources;
}

}  // namespace

Result<ConfigSources> read_config_sources(Context& context, const InstanceState& instance) {
    kube::Client& client = *context.client();
    const Deadline deadline = Deadline::after(sources_read_in);
    std::map<std::string, kube::Reading<kube::ConfigMapTexts>> config_maps;
    for (const kube::Pod* pod : instance.pods)
        for (const kube::Volume& volume : pod->volumes)
            if (const std::string& name = volume.config_map; !name.empty() && !config_maps.contains(name))
                config_maps.emplace(name, kube::read_config_map(client, instance.ns, name, deadline));
    const std::string failover = observe::failover_name(instance);
    std::optional<kube::Reading<kube::FailoverWishes>> failover_read;
    if (!failover.empty()) failover_read = kube::read_failover_wishes(client, instance.ns, failover, deadline);

    ConfigSources sources;
    const auto note_unread = [&](const Error& error) -> Result<void> {
        if (error.code == ErrorCode::interrupted) return fail(error);
        sources.unread.push_back(error);
        return {};
    };
    FilesByConfigMap files;
    for (auto& [name, reading] : config_maps) {
        const Result<kube::ConfigMapTexts> texts = kube::await(client, reading, deadline);
        if (!texts) TRY(note_unread(texts.error()));
        for (const auto& [key, text] : texts.value_or(kube::ConfigMapTexts()))
            if (key.ends_with(".conf") && !is_of_sentinel(key))
                files[name].push_back({Kind::file, fmt::format("ConfigMap {}: {}", name, key),
                                       redis::directives_of_file(text), name, key});
    }
    for (const fleet::Node& node : instance.nodes)
        if (const kube::Pod* pod = kube::pod_named(instance.pods, node.pod))
            sources.by_node[node.name] = sources_in_pod(*pod, files);
    if (!failover_read) return sources;

    const Result<kube::FailoverWishes> spec = kube::await(client, *failover_read, deadline);
    if (!spec) return note_unread(spec.error()).transform([&] { return sources; });
    std::string lines;
    for (const std::string& line : spec->redis_config) lines += line + "\n";
    for (auto& [node, of_node] : sources.by_node)
        of_node.push_back({Kind::by_operator, fmt::format("RedisFailover {}: spec.redis.customConfig", failover),
                           redis::directives_of_file(lines)});
    return sources;
}

}  // namespace redisctl
