#include "output/output.h"

#include "base/text.h"
#include "output/json_text.h"
#include "output/messages.h"
#include "output/render.h"
#include "output/write.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <set>

namespace redisctl::output {

namespace {

// Whether a finding already reports this node's error.
bool is_reported_by(const std::vector<Finding>& findings, const ErrorItem& item) {
    return std::ranges::any_of(findings, [&](const Finding& finding) {
        const bool is_about_error = finding.code.starts_with("NODE_") || finding.code == "LOADING";
        return is_about_error && !item.node.empty() && finding.node == item.node;
    });
}

}  // namespace

Result<void> Output::print(Document& document) {
    if (collected_ != nullptr) return collect(document.json());
    TRY_ASSIGN(std::string text, is_template(settings_.format)
                                     ? by_template(document.json())
                                     : render(document, settings_.format, settings_.headers, settings_.out));
    if (is_whole_document(settings_.format)) return write(text);

    bool beside = settings_.headers == Headers::shown && settings_.format != Format::name &&
                  !is_template(settings_.format) && document.text().empty();
    const bool is_verbose = settings_.verbosity == Verbosity::verbose;
    const std::string findings =
        render_findings(is_verbose ? document.findings() : document.summary(), beside ? settings_.out : settings_.err);
    if (beside && !document.verdicts().empty()) {
        std::string verdicts;
        for (const Cell& line : document.verdicts())
            verdicts += paragraph(printable(line.text), line.tone, settings_.out);
        text = verdicts + findings + "\n" + text;
    } else if (beside && !findings.empty()) {
        text += (text.empty() ? "" : "\n") + findings;
    }
    TRY(write(text));
    if (!beside) say(findings);
    std::set<std::string> hints;
    for (const ErrorItem& item : document.errors()) {
        if (document.tells_errors_once() && is_reported_by(document.findings(), item)) continue;
        Error shown = item.error;
        if (!hints.insert(shown.hint).second) shown.hint.clear();
        error(shown);
    }
    const bool empty = std::ranges::all_of(document.tables(), [](const Table& table) { return table.rows.empty(); });
    if (empty && document.errors().empty() && !document.if_empty().empty()) note(document.if_empty());
    return {};
}

Result<void> Output::print_line(const nlohmann::ordered_json& document) {
    if (collected_ != nullptr) return collect(document);
    if (is_template(settings_.format))
        return by_template(document).and_then([&](const std::string& text) { return write(text); });
    return write(json_text(document, Layout::line));
}

Result<void> Output::print_yaml(const nlohmann::ordered_json& document) {
    return write("---\n" + yaml_text(document));
}

Result<void> Output::collect(const nlohmann::ordered_json& document) {
    if (!document.value("kind", "").ends_with("Event")) collected_->push_back(document);
    return {};
}

Result<void> Output::write(std::string_view text) {
    progress({});
    printed_ = true;
    if (closed_) return {};
    auto written = write_all(settings_.out_fd, text);
    if (!written && written.error().reason == kClosedPipe) {
        closed_ = true;
        return {};
    }
    return written;
}

Result<void> Output::clear_screen() {
    settings_.out.columns = columns_of(settings_.out_fd);
    return write("\x1b[H\x1b[J");  // ECMA-48: cursor home, erase the screen
}

Result<std::string> Output::by_template(const nlohmann::ordered_json& document) const {
    if (settings_.path) return settings_.path->text(document);
    const Headers headers = printed_ ? Headers::hidden : settings_.headers;
    return render_table(custom_table(settings_.columns, document), Detail::wide, headers, settings_.out);
}

}  // namespace redisctl::output
