#include "rules/saved_writes.h"

#include "base/text.h"
#include "rules/hook_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <string>
#include <vector>

namespace redisctl::rules {

namespace {

std::string_view place_of_saved_file(std::string_view line) {
    constexpr std::string_view separator = " in ";
    const size_t at = line.find(separator);
    return at == std::string_view::npos ? std::string_view() : line.substr(at + separator.size());
}

std::string saved_file_hint(const Findings& out, const InstanceState& state, std::string_view place) {
    std::string file = printable(place);
    std::string copy;
    const size_t colon = file.find(":/");
    const bool is_in_pod = colon != std::string::npos && !file.starts_with('/') && file.find("://") != colon;
    if (is_in_pod) {
        // The pod is NAME or NAMESPACE/NAME.
        const std::string_view pod = split(std::string_view(file).substr(0, colon), '/').back();
        const std::string local = fmt::format("{}-{}", pod, file.substr(file.rfind('/') + 1));
        copy = fmt::format("copy it out of the pod: {}\n", out.kubectl("cp", file, local));
        // A guard's pod is replaced under another name.
        if (state.node(std::string(pod)) == nullptr)
            copy += "if that pod is gone, so is the file, unless it is on a persistent volume\n";
        file = "./" + local;
    }
    if (file.ends_with(".resp")) {
        if (file.find("://") != std::string::npos) {
            copy = fmt::format("download {}\n", file);
            file = "." + file.substr(file.rfind('/'));
        }
        return fmt::format("{}to replay the writes, without deletions and pops: {}\n", copy,
                           out.command("restore aof", file, "--replay", "--skip-deletes"));
    }
    const char* command = file.ends_with(".rdb") ? "restore rdb" : "restore aof";
    return fmt::format("{}to add the missing keys, and list those that differ: {}\n", copy,
                       out.command(command, file, "--only-missing"));
}

}  // namespace

std::string with_saved_file(std::string_view annotation, std::string_view time, std::string_view place) {
    constexpr size_t most_files = 10;
    std::vector<std::string> lines{fmt::format("at {} in {}", time, place)};
    for (const std::string_view line : split(annotation, '\n'))
        if (!line.empty() && place_of_saved_file(line) != place) lines.emplace_back(line);
    if (lines.size() > most_files) lines.erase(lines.begin() + 1);
    return fmt::to_string(fmt::join(lines, "\n"));
}

void find_saved_writes(Findings& out, const InstanceState& state) {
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
        files.push_back(printable(line));
        if (const std::string_view place = place_of_saved_file(line); !place.empty())
            hint += saved_file_hint(out, state, place);
    }
    const std::string dismiss = out.kubectl("annotate service", services, std::string(saved_writes_annotation) + "-");
    out.add(Severity::info, "WRITES_SAVED", "",
            fmt::format("data that the master may lack was saved {}", fmt::join(files, ", and ")),
            hint + "when you have reviewed the files: " + dismiss);
}

void report_hook_files(InstanceState& state, const std::string& node, const std::string& place) {
    std::vector<std::string> services;
    for (const kube::Service& service : state.services) {
        const kube::Labels& annotations = service.meta.annotations;
        const auto noted = annotations.find(saved_writes_annotation);
        if (noted != annotations.end() && noted->second.find(place) != std::string::npos) return;
        if (annotations.contains(replaced_masters_annotation)) services.push_back(service.meta.name);
    }
    Findings out(state);
    std::string hint = saved_file_hint(out, state, place) + "the hook deletes the files after three days";
    if (!services.empty()) {
        const std::string removal = std::string(replaced_masters_annotation) + "-";
        hint += "\nwhen you have reviewed them: " + out.kubectl("annotate service", services, removal);
    }
    out.add(Severity::info, "WRITES_SAVED", node,
            fmt::format("data that the master may lack was saved by the start hook in {}", printable(place)), hint);
    add_findings(state, out);
}

}  // namespace redisctl::rules
