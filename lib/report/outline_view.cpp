#include "report/outline_view.h"

#include "output/wrapping.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <string_view>
#include <vector>

namespace redisctl {

namespace {

using changes::OutlineLine;

std::string_view purpose_label(changes::Purpose purpose) {
    constexpr std::array labels{"Stop writes",  "Detach", "Save data",  "Stop master", "Promote", "Repoint",
                                "Move clients", "Notify", "Disconnect", "Configure",   "Protect", "Save roles"};
    return labels.at(static_cast<size_t>(purpose));
}

// As many names as fit in a line, and the number of the others.
std::string recipient_list(const std::vector<std::string>& names) {
    constexpr size_t most_columns = 48, always_named = 2;
    std::string text;
    for (size_t i = 0; i < names.size(); i++) {
        const bool is_full = text.size() + names[i].size() > most_columns && names.size() > always_named;
        if (i > 0 && is_full) return fmt::format("{} and {} more", text, names.size() - i);
        text += (i == 0 ? "" : ", ") + names[i];
    }
    return text;
}

std::string outline_subject(const OutlineLine& line) {
    const char* plural = line.names.size() == 1 ? "" : "s";
    switch (line.subject) {
        case OutlineLine::Subject::nodes:
            return recipient_list(line.names) + ">";
        case OutlineLine::Subject::sentinels:
            return line.names.size() == 1 ? line.names.front() + ">" : fmt::format("{} Sentinels>", line.names.size());
        case OutlineLine::Subject::services:
            return fmt::format("Service{} {}", plural, recipient_list(line.names));
        case OutlineLine::Subject::config_maps:
            return fmt::format("ConfigMap{} {}:", plural, recipient_list(line.names));
        case OutlineLine::Subject::none:
            break;
    }
    return {};
}

// A long line breaks between its parts, so that a command stays in one piece.
std::string outline_row(const std::string& margin, const std::string& lead, const OutlineLine& line,
                        const output::Terminal& terminal) {
    const bool wraps = terminal.tty && terminal.columns > margin.size();
    const size_t width = wraps ? terminal.columns - margin.size() : std::string::npos;
    const std::string remark = line.remark.empty() ? "" : "(" + line.remark + ")";
    std::string text = lead;
    size_t used = lead.size();
    for (const std::string& part : {outline_subject(line), line.text, remark}) {
        if (part.empty()) continue;
        const bool fits = used + 1 + part.size() <= width;
        const bool must_wrap = part.size() > width;  // then it may as well begin here
        if (used > 0) text += fits || must_wrap ? ' ' : '\n';
        used = (used > 0 && fits ? used + 1 : 0) + part.size();
        text += part;
    }
    return output::labelled_lines(margin, text, output::Tone::plain, terminal);
}

std::string numbered_outline(std::span<const OutlineLine> outline, bool is_aligned, const output::Terminal& terminal) {
    std::string text;
    int number = 0;
    std::map<changes::Purpose, int> occurrences;
    for (size_t i = 0; i < outline.size(); i++) {
        const bool starts_item = i == 0 || outline[i].purpose != outline[i - 1].purpose;
        std::string label(starts_item ? purpose_label(outline[i].purpose) : "");
        if (starts_item && ++occurrences[outline[i].purpose] > 1)
            label += fmt::format(" ({})", occurrences[outline[i].purpose]);
        std::string margin = starts_item ? fmt::format("{:>3}. ", ++number) : "     ";
        std::string lead;
        if (is_aligned)
            margin += fmt::format("{:<13} ", label);
        else if (starts_item)
            lead = fmt::format("{}:", label);
        text += outline_row(margin, lead, outline[i], terminal);
    }
    return text;
}

}  // namespace

std::string outline_text(std::span<const OutlineLine> outline, const output::Terminal& terminal) {
    // Columns are easier to read, but long names would need too many rows in them.
    const std::string aligned = numbered_outline(outline, true, terminal);
    const std::string compact = numbered_outline(outline, false, terminal);
    return std::ranges::count(aligned, '\n') <= std::ranges::count(compact, '\n') + 1 ? aligned : compact;
}

std::string brief_outline_text(std::vector<OutlineLine> outline, const output::Terminal& terminal) {
    for (OutlineLine& line : outline) {
        // The command of a Sentinel does not name the replica.
        const bool names_target =
            line.purpose == changes::Purpose::promote && line.subject == OutlineLine::Subject::sentinels;
        if (!names_target) line.remark.clear();
    }
    return numbered_outline(outline, false, terminal);
}

std::string outline_commands(std::span<const OutlineLine> outline, const std::string& indent,
                             const output::Terminal& terminal) {
    std::string text;
    for (const OutlineLine& line : outline) text += outline_row(indent, "", line, terminal);
    return text;
}

}  // namespace redisctl
