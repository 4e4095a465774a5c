// Where the answer of a command goes: stdout, in the chosen format.
#pragma once

#include "output/messages.h"

namespace redisctl::output {

class Output : public Messages {
  public:
    using Messages::Messages;

    // Prints the document of a read-only command. With json and yaml nothing else is printed. Otherwise findings follow
    // the tables (on stderr with --no-headers or -o name, where stdout is for programs), and errors go to stderr, each
    // hint once. Errors: io, if stdout cannot be written. A closed pipe is not an error and does not affect the result;
    // see closed().
    Result<void> print(Document& document);  // its hints are completed

    // For streaming and changing commands: prints with the requested template, or else as one line of NDJSON.
    Result<void> print_line(const nlohmann::ordered_json& document);
    // Prints one document of a YAML stream.
    Result<void> print_yaml(const nlohmann::ordered_json& document);

    // From now on, documents are appended to this array instead of being printed, and events are dropped. nullptr ends
    // that.
    void collect_into(nlohmann::ordered_json* documents) { collected_ = documents; }

    // Text as it is: help, scripts, schemas.
    Result<void> write(std::string_view text);

    // An empty screen for a view that is drawn again, as wide as the window is now.
    Result<void> clear_screen();

    bool printed() const { return printed_; }  // something was meant for stdout
    bool closed() const { return closed_; }    // the reader closed stdout, so streaming may stop

  private:
    Result<std::string> by_template(const nlohmann::ordered_json& document) const;
    Result<void> collect(const nlohmann::ordered_json& document);

    nlohmann::ordered_json* collected_ = nullptr;
    bool printed_ = false, closed_ = false;
};

}  // namespace redisctl::output
