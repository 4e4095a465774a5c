#include "restore/server_program.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "kube/login/child_process.h"

#include <fmt/core.h>

#include <array>
#include <filesystem>
#include <utility>
#include <vector>

#include <unistd.h>

namespace redisctl {

namespace {

constexpr Millis answers_in{10'000};
constexpr size_t longest_answer = 64 << 10;

Error no_server(std::string message, std::string cause) {
    return {ErrorCode::refused, std::move(message), std::move(cause),
            "install redis-server or valkey-server, or specify one: --server PATH", "NO_SERVER"};
}

std::array<int64_t, 2> major_and_minor(std::string_view version) {
    std::array<int64_t, 2> numbers{};
    const std::vector<std::string_view> parts = split(version, '.');
    for (size_t i = 0; i < numbers.size() && i < parts.size(); i++) numbers[i] = parse_int(parts[i]).value_or(0);
    return numbers;
}

Result<ServerProgram> ask(const std::string& path) {
    const kube::Child child{path, {"--version"}, {{"LC_ALL", "C"}}};
    const auto said = kube::run_child(child, longest_answer, Deadline::after(answers_in), interrupt::fd());
    if (!said && said.error().code == ErrorCode::interrupted) return fail(said.error());
    if (!said) return fail(no_server(fmt::format("{} cannot be started", printable(path)), said.error().cause));
    // "Redis server v=7.0.15 sha=…", "Valkey server v=8.1.1 sha=…"
    const std::string_view output = trim(said->out.reveal());
    const std::vector<std::string_view> words = split(output, ' ');
    const bool is_server = words.size() >= 3 && words[1] == "server" && words[2].starts_with("v=");
    const std::string product = is_server ? lower(words[0]) : "";
    if (said->exit_code != 0 || (product != "redis" && product != "valkey"))
        return fail(no_server(fmt::format("{} is not a Redis or Valkey server", printable(path)),
                              fmt::format("--version printed: {}", printable(output.substr(0, 200)))));
    return ServerProgram{path, product, std::string(words[2].substr(2))};
}

}  // namespace

Result<ServerProgram> find_server_program(const Environment& environment, const std::string& given,
                                          std::string_view preferred) {
    std::error_code error;
    if (given.find('/') != std::string::npos) return ask(std::filesystem::absolute(given, error).string());
    std::vector<std::string> names{"redis-server", "valkey-server"};
    if (preferred == "valkey") std::swap(names[0], names[1]);
    if (!given.empty()) names = {given};
    const std::string directories = environment("PATH").value_or("");
    for (const std::string& name : names)
        for (const std::string_view directory : split(directories, ':')) {
            const std::filesystem::path path = std::filesystem::path(directory.empty() ? "." : directory) / name;
            if (std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0)
                return ask(std::filesystem::absolute(path, error).string());
        }
    return fail(no_server("this machine has no server that could load the AOF",
                          given.empty() ? "neither redis-server nor valkey-server is in PATH"
                                        : fmt::format("{} is not in PATH", printable(given))));
}

Result<void> new_enough(const ServerProgram& program, const std::map<std::string, std::string>& notes) {
    // A Valkey writes both names, and of redis-ver the one that it is compatible with.
    const auto valkey = notes.find("valkey-ver");
    const auto saved = valkey != notes.end() ? valkey : notes.find("redis-ver");
    if (saved == notes.end() || program.product != (valkey != notes.end() ? "valkey" : "redis")) return {};
    if (major_and_minor(program.version) >= major_and_minor(saved->second)) return {};
    const std::string by = (valkey != notes.end() ? "Valkey " : "Redis ") + printable(saved->second.substr(0, 40));
    return fail(Error{ErrorCode::refused,
                      fmt::format("{} is too old for this AOF: {}", printable(program.path), program.full_name()),
                      fmt::format("its base file was saved by {}", by),
                      fmt::format("use {} or later: --server PATH", by), "SERVER_TOO_OLD"});
}

}  // namespace redisctl
