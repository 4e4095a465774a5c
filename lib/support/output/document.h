// What a command found out, once: as JSON for programs, as tables and names for people.
#pragma once

#include "base/error.h"
#include "base/finding.h"
#include "output/table.h"

#include <nlohmann/json_fwd.hpp>

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace redisctl::output {

// An error about one node or instance; both empty when it is about neither.
struct ErrorItem {
    std::string instance, node;
    Error error;
};

// FINDING and ERROR of the contract; what is empty becomes null.
nlohmann::ordered_json to_json(const Finding& finding);
nlohmann::ordered_json to_json(const ErrorItem& item);

// The envelope {apiVersion, kind, context, items, findings, errors}. Strings may hold any bytes: rendering makes them
// valid and safe.
class Document {
  public:
    // An empty context becomes null: there is no Kubernetes.
    Document(std::string_view kind, std::string_view context);
    Document(Document&&) noexcept;
    Document& operator=(Document&&) noexcept;
    ~Document();

    void add_item(nlohmann::ordered_json item);
    void add_finding(Finding finding);
    // Structured output and -v have `all`; otherwise people see `summary`.
    void add_findings(const std::vector<Finding>& all, const std::vector<Finding>& summary);
    // Text output then has this line first, the findings next, and the tables last.
    void add_verdict(Cell line) { verdicts_.push_back(std::move(line)); }
    void add_error(ErrorItem item);
    // Somebody answered, and what others did not is among the findings: people are not told it again as errors.
    void tell_errors_once() { tells_errors_once_ = true; }
    // The document covers several instances, so the text of each finding and error names its own.
    // For several instances, so that a note about one does not push an outage of another off the screen.
    void sort_summary();
    void name_instances() { names_instances_ = true; }
    void add_table(Table table) { tables_.push_back(std::move(table)); }
    // A file for another program: with table and wide it is printed instead of tables, byte by byte, and findings go to
    // stderr.
    void set_text(std::string text) { text_ = std::move(text); }
    void add_name(std::string name) { names_.push_back(std::move(name)); }
    // Said on stderr where people read the tables, and none of them has a row.
    void set_if_empty(std::string text) { if_empty_ = std::move(text); }
    // A member of the envelope beside the common ones, before items (Version's client).
    void set(std::string_view key, nlohmann::ordered_json value);

    const nlohmann::ordered_json& json() const { return *json_; }
    const std::vector<Finding>& findings() const { return findings_; }
    const std::vector<Finding>& summary() const { return summary_; }
    const std::vector<Cell>& verdicts() const { return verdicts_; }
    const std::vector<ErrorItem>& errors() const { return errors_; }
    bool tells_errors_once() const { return tells_errors_once_; }
    bool names_instances() const { return names_instances_; }
    const std::vector<Table>& tables() const { return tables_; }
    const std::string& text() const { return text_; }
    const std::vector<std::string>& names() const { return names_; }
    const std::string& if_empty() const { return if_empty_; }

  private:
    std::unique_ptr<nlohmann::ordered_json> json_;
    std::vector<Finding> findings_, summary_;
    std::vector<Cell> verdicts_;
    std::vector<ErrorItem> errors_;
    std::vector<Table> tables_;
    std::vector<std::string> names_;
    std::string text_, if_empty_;
    bool tells_errors_once_ = false, names_instances_ = false;
};

}  // namespace redisctl::output
