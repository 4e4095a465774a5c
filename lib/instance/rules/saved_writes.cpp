#include "rules/saved_writes.h"

#include "base/sealed_name.h"
#include "base/text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <optional>
#include <string>
#include <vector>

namespace redisctl::rules {

namespace {

std::string_view place_of_saved_file(std::string_view line) {
    constexpr std::string_view separator = " in ";
    const size_t at = line.find(separator);
    return at == std::string_view::npos ? std::string_view() : line.substr(at + separator.size());
}

// NAME or NAMESPACE/NAME; empty if the place is a path or a URL.
std::string_view pod_of_saved_file(std::string_view place) {
    const size_t colon = place.find(":/");
    const bool is_in_pod = colon != std::string_view::npos && !place.starts_with('/') && place.find("://") != colon;
    return is_in_pod ? place.substr(0, colon) : std::string_view();
}

bool is_of_start_hook(std::string_view place) {
    return !pod_of_saved_file(place).empty() && place.find("/redisctl/saved") != std::string_view::npos;
}

// A guard keeps its journals in an emptyDir. With --save-dir, it notes the copy instead.
bool is_beside_journals(std::string_view place) {
    return place.find("/redisctl/ops/") != std::string_view::npos;
}

bool is_saved_file_gone(const InstanceState& state, std::string_view line, const std::set<std::string>& deleted_pods) {
    const std::string_view place = place_of_saved_file(line);
    const std::string pod(pod_of_saved_file(place));
    if (deleted_pods.contains(pod)) return is_beside_journals(place);
    const std::vector<std::string_view> words = split(line, ' ');
    const std::optional<int64_t> saved_at = words.size() > 1 ? parse_rfc3339(words[1]) : std::nullopt;
    return is_of_start_hook(place) && saved_at && have_hook_files_expired(state, *saved_at);
}

std::string saved_file_hint(const Findings& out, std::string_view place, bool is_pod_deleted = false) {
    std::string file = printable(place);
    std::string copy;
    if (const std::string_view pod = pod_of_saved_file(place); !pod.empty()) {
        const std::string local =
            fmt::format("{}-{}", printable(split(pod, '/').back()), file.substr(file.rfind('/') + 1));
        copy = is_pod_deleted ? fmt::format("copy {} to {} from a running guard's pod, which has the same volume\n",
                                            file.substr(file.find(":/") + 1), local)
                              : fmt::format("copy it out of the pod: {}\n", out.kubectl("cp", file, local));
        file = "./" + local;
    }
    if (without_sealed_suffix(file).ends_with(".resp")) {
        if (file.find("://") != std::string::npos) {
            copy = fmt::format("download {}\n", file);
            file = "." + file.substr(file.rfind('/'));
        }
        return fmt::format("{}to replay the writes, without deletions and pops: {}\n", copy,
                           out.command("restore aof", saved_file_arguments(file), "--replay", "--skip-deletes"));
    }
    const char* command = without_sealed_suffix(file).ends_with(".rdb") ? "restore rdb" : "restore aof";
    return fmt::format("{}to add the missing keys, and list those that differ: {}\n", copy,
                       out.command(command, saved_file_arguments(file), "--only-missing"));
}

}  // namespace

Hint::Words saved_file_arguments(const std::string& file) {
    if (file.ends_with(sealed_suffix)) return {file, "--passphrase-file", "FILE"};
    return {file};
}

std::string with_saved_file(std::string_view annotation, std::string_view time, std::string_view place) {
    constexpr size_t most_files = 10;
    std::vector<std::string> lines{fmt::format("at {} in {}", time, place)};
    for (const std::string_view line : split(annotation, '\n'))
        if (!line.empty() && place_of_saved_file(line) != place) lines.emplace_back(line);
    if (lines.size() > most_files) lines.erase(lines.begin() + 1);
    return fmt::to_string(fmt::join(lines, "\n"));
}

std::set<std::string> guard_pods_with_saved_files(const InstanceState& state) {
    std::set<std::string> pods;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(saved_writes_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        for (const std::string_view line : split(annotation->second, '\n')) {
            const std::string_view place = place_of_saved_file(line);
            if (!is_of_start_hook(place)) pods.emplace(pod_of_saved_file(place));
        }
    }
    pods.erase("");
    return pods;
}

void find_saved_writes(Findings& out, const InstanceState& state, const std::set<std::string>& deleted_pods) {
    std::vector<std::string> services;
    std::string_view text;
    for (const kube::Service& service : state.services) {
        const auto annotation = service.meta.annotations.find(saved_writes_annotation);
        if (annotation == service.meta.annotations.end()) continue;
        services.push_back(service.meta.name);
        text = annotation->second;
    }
    if (services.empty()) return;

    std::vector<std::string> files;
    std::string hint;
    for (const std::string_view line : split(text, '\n')) {
        if (is_saved_file_gone(state, line, deleted_pods)) continue;
        files.push_back(printable(line));
        if (const std::string_view place = place_of_saved_file(line); !place.empty())
            hint += saved_file_hint(out, place, deleted_pods.contains(std::string(pod_of_saved_file(place))));
    }
    if (files.empty()) return;
    const std::string dismiss = out.kubectl("annotate service", services, std::string(saved_writes_annotation) + "-");
    out.add(Severity::info, "WRITES_SAVED", "",
            fmt::format("data that the master may lack was saved {}", fmt::join(files, ", and ")),
            hint + "when you have reviewed the files: " + dismiss);
}

void withdraw_files_of(InstanceState& state, const std::set<std::string>& deleted_pods) {
    const auto is_from_annotation = [](const Finding& one) { return one.code == "WRITES_SAVED" && one.node.empty(); };
    std::erase_if(state.findings, is_from_annotation);
    Findings out(state);
    find_saved_writes(out, state, deleted_pods);
    add_findings(state, out);
}

void report_hook_files(InstanceState& state, const std::string& node, const SuspectFiles& files) {
    const std::string& place = files.place;
    std::vector<std::string> services;
    for (const kube::Service& service : state.services) {
        const kube::Labels& annotations = service.meta.annotations;
        const auto noted = annotations.find(saved_writes_annotation);
        if (noted != annotations.end() && noted->second.contains(place) && !files.is_deleted) return;
        if (annotations.contains(replaced_masters_annotation)) services.push_back(service.meta.name);
    }
    Findings out(state);
    const std::string dismissal =
        out.kubectl("annotate service", services, std::string(replaced_masters_annotation) + "-");
    if (files.is_deleted) {
        std::string hint = "enlarge the volume, so that it can keep such files";
        if (!services.empty()) hint += "\nto accept the loss: " + dismissal;
        out.add(
            Severity::warning, "WRITES_LOST", node,
            fmt::format("any writes that only {} had were lost: its volume was too full to keep its old files", node),
            hint);
    } else {
        std::string hint = saved_file_hint(out, place) + "the hook deletes the files after three days";
        if (!services.empty()) hint += "\nwhen you have reviewed them: " + dismissal;
        out.add(Severity::info, "WRITES_SAVED", node,
                fmt::format("data that the master may lack was saved by the start hook in {}", printable(place)), hint);
    }
    add_findings(state, out);
}

}  // namespace redisctl::rules
