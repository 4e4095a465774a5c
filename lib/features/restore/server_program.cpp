#include "restore/server_program.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "kube/login/child_process.h"

#include <fmt/core.h>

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

std::vector<std::string> programs_in_path(const Environment& environment, const std::vector<std::string>& names) {
    std::vector<std::string> paths;
    std::error_code error;
    const std::string directories = environment("PATH").value_or("");
    for (const std::string& name : names)
        for (const std::string_view directory : split(directories, ':')) {
            const std::filesystem::path path = std::filesystem::path(directory.empty() ? "." : directory) / name;
            if (std::filesystem::is_regular_file(path, error) && ::access(path.c_str(), X_OK) == 0)
                paths.push_back(std::filesystem::absolute(path, error).string());
        }
    return paths;
}

// An older release may share the RDB format, but lack the AOF's commands.
bool loads_files_of(const ServerProgram& program, const redis::Release& writer) {
    const redis::Release reader{program.product, program.version};
    if (reader.server == writer.server) return redis::is_same_or_later(reader, writer);
    return redis::can_load(reader, writer) == true;
}

}  // namespace

// Valkey also writes redis-ver, with the version that it is compatible with.
std::optional<redis::Release> writer_of(const std::map<std::string, std::string>& notes) {
    if (notes.contains("valkey-ver")) return redis::Release{"valkey", notes.at("valkey-ver")};
    if (notes.contains("redis-ver")) return redis::Release{"redis", notes.at("redis-ver")};
    return std::nullopt;
}

Result<ServerProgram> find_server_program(const Environment& environment, const std::string& given,
                                          const std::map<std::string, std::string>& notes) {
    std::error_code error;
    if (given.find('/') != std::string::npos) return ask(std::filesystem::absolute(given, error).string());
    const std::optional<redis::Release> writer = writer_of(notes);
    std::vector<std::string> names{"redis-server", "valkey-server"};
    if (writer && writer->server == "valkey") std::swap(names[0], names[1]);
    if (!given.empty()) names = {given};
    const std::vector<std::string> paths = programs_in_path(environment, names);
    for (const std::string& path : paths) {
        Result<ServerProgram> program = ask(path);
        if (!writer || (program && loads_files_of(*program, *writer))) return program;
    }
    if (!paths.empty()) return ask(paths.front());
    return fail(no_server("this machine has no server that could load the AOF",
                          given.empty() ? "neither redis-server nor valkey-server is in PATH"
                                        : fmt::format("{} is not in PATH", printable(given))));
}

std::optional<Error> missing_server_warning(const Environment& environment, const std::string& given,
                                            const redis::Release& writer) {
    const std::map<std::string, std::string> notes{{fmt::format("{}-ver", writer.server), std::string(writer.version)}};
    const Result<ServerProgram> program = find_server_program(environment, given, notes);
    if (program && loads_files_of(*program, writer)) return std::nullopt;
    const std::string release = printable(fmt::format("{} {}", writer.server, writer.version));
    const std::string cause =
        program ? printable(program->path) + " is " + program->full_name() : program.error().cause;
    return Error{ErrorCode::conflict, fmt::format("no server on this machine could load an AOF of {}", release), cause,
                 fmt::format("`restore aof` needs one: install {} where you would restore", release),
                 "NO_LOCAL_SERVER"};
}

Result<void> new_enough(const ServerProgram& program, const std::map<std::string, std::string>& notes) {
    const std::optional<redis::Release> writer = writer_of(notes);
    if (!writer || program.product != writer->server || loads_files_of(program, *writer)) return {};
    const std::string by =
        (writer->server == "valkey" ? "Valkey " : "Redis ") + printable(writer->version.substr(0, 40));
    return fail(Error{ErrorCode::refused,
                      fmt::format("{} is too old for this AOF: {}", printable(program.path), program.full_name()),
                      fmt::format("its base file was saved by {}", by),
                      fmt::format("use {} or later: --server PATH", by), "SERVER_TOO_OLD"});
}

}  // namespace redisctl
