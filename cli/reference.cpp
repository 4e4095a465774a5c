#include "cli/reference.h"

#include "base/text.h"
#include "cli/exit_codes.h"
#include "cli/flags.h"
#include "cli/help.h"
#include "cli/settings.h"
#include "rules/codes/error_words.h"
#include "rules/codes/named_checks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace redisctl::cli {

namespace {

std::string table_row(const std::vector<std::string>& cells) {
    std::string out = "|";
    for (const std::string& cell : cells) {
        out += cell.empty() ? "" : " ";
        for (char c : cell) out += c == '|' ? std::string("\\|") : std::string(1, c);
        out += " |";
    }
    return out + '\n';
}

std::string table_head(const std::vector<std::string>& titles) {
    std::string out = table_row(titles) + '|';
    for (size_t i = 0; i < titles.size(); ++i) out += "---|";
    return out + '\n';
}

std::string as_code(std::string_view text) {
    return fmt::format("`{}`", text);
}

std::string flag_rows(const std::vector<Option>& options) {
    std::string out;
    for (const Option& option : options) out += table_row({as_code(option_label(option)), option_help(option)});
    return out;
}

std::string command_section(const Command& command, const Commands& commands) {
    const Spec spec = shown_spec(command, commands);
    std::string out = fmt::format("\n### {}\n\n{}.", command.name, command.summary);
    if (const auto names = other_names(command); !names.empty())
        out += fmt::format(" Other names: {}.", fmt::join(names, ", "));
    if (command.is_twin) out += fmt::format(" See also [{}](#{}).", command.variant_of, one_word(command.variant_of));
    out += '\n';
    if (!spec.description.empty()) out += fmt::format("\n{}\n", fmt::join(split(spec.description, '\n'), "\n\n"));
    if (!spec.positionals.empty() || !spec.options.empty()) out += '\n' + table_head({"argument or flag", "meaning"});
    for (const Positional& place : spec.positionals) out += table_row({as_code(place.name), place.help});
    out += flag_rows(spec.options);
    if (!spec.examples.empty()) out += fmt::format("\n    {}\n", fmt::join(spec.examples, "\n    "));
    return out;
}

std::string commands_reference(const Commands& commands) {
    std::string
        index = "# Commands\n\nEvery command, with its own flags. The [shared flags](#shared-flags) are at the end.\n",
        sections;
    for (const std::string_view topic : command_topics(commands)) {
        index += fmt::format("\n**{}**\n\n{}", topic, table_head({"command", "description"}));
        for (const Command* command : commands) {
            if (command->topic != topic) continue;
            index += table_row(
                {fmt::format("[{}](#{})", command->name, one_word(command->name)), std::string(command->summary)});
        }
    }
    for (const Command* command : commands) sections += command_section(*command, commands);
    std::string out = index + "\n## Each command\n" + sections +
                      "\n## Shared flags\n\nEvery command that connects to Redis accepts these flags, before or after "
                      "the command name.\n";
    TypedFlags typed;
    for (const FlagGroup& group : shared_flags(typed, Uses::target, Group::judge))
        out += fmt::format("\n**{}**\n\n{}{}", group.title, table_head({"flag", "meaning"}), flag_rows(group.options));
    return out;
}

std::string checks_section() {
    std::string out =
        "\n## Checks of a change\n\nA change is refused if one of its checks fails. `--override NAME` proceeds anyway, "
        "in the commands listed; `failover` includes every command that fails over. Where a check has a finding, "
        "`explain`, `--ignore` and `--override` accept both names.\n\n" +
        table_head({"check", "finding", "fails if", "can be overridden in"});
    for (const rules::NamedCheck& check : rules::named_checks())
        out += table_row({std::string(check.name), std::string(check.code), std::string(check.means),
                          fmt::format("{}", fmt::join(split(check.commands, ','), ", "))});
    return out;
}

std::string findings_reference(const Commands&) {
    std::string out =
        "# Findings\n\n"
        "`redisctl status` and `redisctl doctor` end with findings. Each has a code, which stays the same in every "
        "version. "
        "`redisctl explain CODE` prints its row.\n\n"
        "Replace words in capitals. The hint below a finding already names the node and the instance.\n";
    std::string_view about;
    for (const rules::FindingCode& one : rules::explanations()) {
        if (one.about != about)
            out += fmt::format("\n## {}\n\n{}", one.about,
                               table_head({"code", "severity", "meaning", "what to check", "what to run"}));
        about = one.about;
        std::string severity(severity_name(one.severity));
        if (!one.except.empty()) severity += fmt::format("; {}", one.except);
        std::vector<std::string> paste;
        paste.reserve(one.paste.size());
        for (const std::string_view line : one.paste) paste.push_back(as_code(line));
        out += table_row({as_code(one.code), severity, std::string(one.means), std::string(one.look),
                          fmt::format("{}", fmt::join(paste, ", "))});
    }
    return out + checks_section();
}

std::string exit_codes_reference(const Commands& commands) {
    std::string out = "# Exit codes\n\nScripts may rely on them: they stay the same in every version.\n\n" +
                      table_head({"code", "meaning", "changes made"});
    for (const ExitMeaning& meaning : exit_meanings())
        out += table_row({std::to_string(static_cast<int>(meaning.code)), std::string(meaning.meaning),
                          std::string(meaning.changed)});
    std::vector<std::string> judges;
    for (const Command* command : commands)
        if (command->group == Group::judge) judges.push_back(as_code(command->name));
    return fmt::format(
        "{}\n"
        "{}\n"
        "\n"
        "Commands that run checks: {}.\n",
        out, exit_code_rules, fmt::join(judges, ", "));
}

std::string settings_reference(const Commands&) {
    std::string out = fmt::format(
        "# Settings\n\n## Named systems\n\n"
        "Name a system in `~/.config/redisctl/config.yaml`, and use the name instead of its flags. Each field is one "
        "of "
        "the [shared flags](commands.md#shared-flags), or `dir`, the default of `--dir`.\n\n{}\n"
        "    redisctl status orders\n    redisctl config get orders maxmemory\n\n"
        "The `default` applies when a command names no target, except to `history` and `report`. "
        "`redisctl help systems` lists the systems, and "
        "reports with `-A`, such as `redisctl status -A`, include them all. An invalid file is always an error.\n\n"
        "Any other top-level key is ignored with a warning, unless it defines a YAML anchor that a system uses. "
        "To refuse changes, set `REDISCTL_READ_ONLY=1`, or give a system `read-only: true`. With `-A`, a system gets "
        "`REDISCLI_AUTH` only if it has `password-env: REDISCLI_AUTH`.\n\n"
        "## Environment variables\n\n{}",
        named_systems_example, table_head({"variable", "meaning"}));
    for (const Setting& setting : environment_settings())
        out += table_row({as_code(setting.name), std::string(setting.text)});
    out += "\n## Files\n\n" + table_head({"file", "contents"});
    for (const Setting& file : files()) out += table_row({as_code(file.name), std::string(file.text)});
    return out;
}

struct ReferencePage {
    std::string_view name;
    std::string (*make)(const Commands&);
};
constexpr std::array<ReferencePage, 4> reference_pages{{{"commands.md", commands_reference},
                                                        {"exit-codes.md", exit_codes_reference},
                                                        {"findings.md", findings_reference},
                                                        {"settings.md", settings_reference}}};

}  // namespace

std::vector<std::string> reference_names() {
    std::vector<std::string> names;
    names.reserve(reference_pages.size());
    for (const ReferencePage& page : reference_pages) names.emplace_back(page.name);
    return names;
}

std::string reference_page(const Commands& commands, std::string_view name) {
    const auto* found = std::ranges::find(reference_pages, name, &ReferencePage::name);
    return found == reference_pages.end() ? std::string() : found->make(commands);
}

}  // namespace redisctl::cli
