// Where the answer of a command goes: stdout, in the chosen format.
#pragma once

#include "output/messages.h"

namespace redisctl::output {

class Output : public Messages {
  public:
    using Messages::Messages;

    // The one document of a command that looks. With json and yaml nothing else is said; else findings follow the
    // tables (on stderr with --no-headers or -o name, where stdout is for programs) and errors go to stderr, each hint
    // once. Errors: io when stdout cannot be written. A reader that went away is none: the answer stays what it is, and
    // closed() says so.
    Result<void> print(Document& document);  // its hints are completed

    // The same for what follows or changes: by the template that was asked for, else as one line of NDJSON.
    Result<void> print_line(const nlohmann::ordered_json& document);
    // And as one of several documents of YAML.
    Result<void> print_yaml(const nlohmann::ordered_json& document);

    // Text as it is: help, scripts, schemas.
    Result<void> write(std::string_view text);

    // An empty screen for a view that is drawn again, as wide as the window is now.
    Result<void> clear_screen();

    bool printed() const { return printed_; }  // something was meant for stdout
    bool closed() const { return closed_; }    // nobody reads any more: a follower may stop

  private:
    Result<std::string> by_template(const nlohmann::ordered_json& document) const;

    bool printed_ = false, closed_ = false;
};

}  // namespace redisctl::output
