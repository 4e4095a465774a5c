// Parses each line of stdin as redisctl's arguments, without running it. Prints a line for each: "target" or "tool",
// by whether the command asks servers, or the usage error.
#include "base/shell_words.h"
#include "cli/parser.h"

#include <iostream>

using namespace redisctl;

int main() {
    for (std::string line; std::getline(std::cin, line);) {
        const std::vector<std::string> words = words_of_line(line).value_or(std::vector<std::string>{"'"});
        std::vector<const char*> arguments;
        arguments.reserve(words.size());
        for (const std::string& word : words) arguments.push_back(word.c_str());
        const auto parsed = cli::parse(arguments, cli::all_commands(), [](const char*) { return std::nullopt; });
        if (!parsed)
            std::cout << parsed.error().message << '\n';
        else
            std::cout << (parsed->command != nullptr && parsed->command->uses == Uses::target ? "target\n" : "tool\n");
    }
}
