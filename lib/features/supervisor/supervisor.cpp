#include "supervisor/supervisor.h"

#include "base/input_text.h"
#include "base/interrupt.h"
#include "net/http_server.h"
#include "output/output.h"
#include "storage/storage.h"
#include "supervisor/instance_process.h"
#include "supervisor/scrape.h"

#include <fmt/core.h>
#include <sys/wait.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <list>
#include <memory>
#include <utility>
#include <vector>

namespace redisctl::supervisor {

namespace {

constexpr Millis supervisor_tick{100}, instance_list_interval{1'000};

Result<void> check_shared_flags(Context& context) {
    const Globals& globals = context.globals();
    const bool selects_instance = !globals.instance.empty() || !globals.selector.empty() || !globals.ns.empty();
    if (selects_instance || globals.all_namespaces || globals.without_kubernetes())
        return fail(ErrorCode::usage, "--instances cannot be used with another target", {},
                    "leave out --instance, -n, -A, -l, --host and --sentinel");
    if (globals.redis.given() || globals.sentinel.given())
        return fail(ErrorCode::usage, "--instances cannot be used with a password flag",
                    "the password would be sent to every instance", "put the flag on the instance's line in the file");
    if (output::is_document(context.output().settings().format))
        return fail(ErrorCode::usage, "--instances cannot be used with -o", "it prints a log", "leave out -o");
    return {};
}

// The typed command, for one instance. If a flag is repeated, the last value wins.
std::vector<std::string> instance_command(const Globals& globals, const std::string& command,
                                          const ListedInstance& instance, const std::string& socket) {
    std::vector<std::string> words{"redisctl", command, "--instance", instance.full_name(), "--serve", socket + ":0"};
    words.insert(words.end(), globals.typed.begin(), globals.typed.end());
    const std::vector<std::string>& own = globals.own_typed;
    for (size_t i = 0; i < own.size(); i++) {
        if (own[i] == "--instances" || own[i] == "--serve")
            i++;
        else if (words.back() == "--save-dir" && !own[i].empty())
            words.push_back(storage::join(own[i], instance.full_name()));
        else
            words.push_back(own[i]);
    }
    if (globals.change.yes) words.emplace_back("--yes");
    words.insert(words.end(), instance.flags.begin(), instance.flags.end());
    return words;
}

class Supervisor {
  public:
    Supervisor(Context& context, const SupervisorOptions& options, std::string socket_directory)
        : context_(context), options_(options), socket_directory_(std::move(socket_directory)) {}

    Result<void> run() {
        TRY(read_list());
        context_.messages().show_times();
        if (options_.serve) {
            TRY_ASSIGN(server_, net::HttpServer::listen(loop_, *options_.serve));
            const std::string address = net::to_string({options_.serve->host, server_->port()});
            context_.messages().note(fmt::format("serving /livez, /readyz and /metrics at http://{}", address));
        }
        // The first two signals are passed on, and the third ends this process.
        const interrupt::Patience until_third_signal(3);
        while (signals_ == 0 || !processes_.empty()) {
            reap();
            for (; signals_ < interrupt::count(); signals_++) std::ranges::for_each(processes_, &InstanceProcess::stop);
            if (signals_ == 0 && read_at_.passed()) reload_list();
            // One start per tick spreads the polls over the second.
            const auto due = std::ranges::find_if(processes_, &InstanceProcess::is_due);
            if (due != processes_.end()) due->start();
            std::ranges::for_each(processes_, &InstanceProcess::probe);
            if (server_) answer_requests();
            TRY(loop_.pause(Deadline::after(supervisor_tick)));
        }
        return {};
    }

  private:
    Result<void> read_list() {
        read_at_ = Deadline::after(instance_list_interval);
        TRY_ASSIGN(const std::string text, text_of_file(options_.file));
        // A file that is being written is incomplete, so a change must be read twice.
        const std::optional<std::string> previous = std::exchange(list_text_, text);
        if (previous && previous != text) return {};
        TRY_ASSIGN(const std::vector<ListedInstance> listed, parse_instance_list(text));
        if (listed.empty() && !is_list_empty_)
            context_.messages().warn(
                {ErrorCode::usage, fmt::format("--instances: {} lists no instance, so none is observed", options_.file),
                 "", "add a line NAMESPACE/NAME; the file is read again while this command runs", "NO_INSTANCES"});
        is_list_empty_ = listed.empty();
        for (InstanceProcess& process : processes_) {
            if (process.is_stopping() || std::ranges::count(listed, process.instance()) > 0) continue;
            context_.messages().note(
                fmt::format("stopping {}, whose line was removed or changed", process.instance().full_name()));
            process.stop();
        }
        // With changed flags, the new process starts once the old one has ended.
        const auto name_of = [](const InstanceProcess& process) { return process.instance().full_name(); };
        for (const ListedInstance& instance : listed)
            if (std::ranges::count(processes_, instance.full_name(), name_of) == 0) add(instance);
        return {};
    }

    // An invalid file stops nothing.
    void reload_list() {
        const Result<void> read = read_list();
        if (!read && read.error().message != list_error_) context_.messages().error(read.error());
        list_error_ = read ? "" : read.error().message;
    }

    void add(const ListedInstance& instance) {
        ProcessSpec spec;
        spec.instance = instance;
        spec.socket = fmt::format("{}/{}", socket_directory_, ++sockets_);
        spec.words = instance_command(context_.globals(), options_.command, instance, spec.socket);
        spec.liveness_path = options_.liveness_path;
        // Saved writes are named after their pod, and pods in two namespaces can have the same name.
        spec.state_home = state_directory(context_.environment()) + "/instances/" + instance.full_name();
        processes_.emplace_back(loop_, context_.output(), std::move(spec));
    }

    // As the first process of a container, this one also inherits orphans.
    void reap() {
        int status = 0;
        for (pid_t pid = ::waitpid(-1, &status, WNOHANG); pid > 0; pid = ::waitpid(-1, &status, WNOHANG)) {
            const auto process = std::ranges::find(processes_, pid, &InstanceProcess::pid);
            if (process != processes_.end()) process->on_exit(status);
        }
        processes_.remove_if([](const InstanceProcess& process) { return process.has_stopped(); });
    }

    // A rollout must wait until the new pod has started its processes, but one broken instance must not block it.
    bool is_ready() {
        has_started_all_ = has_started_all_ || std::ranges::none_of(processes_, &InstanceProcess::is_in_first_start);
        return has_started_all_ && std::ranges::any_of(processes_, &InstanceProcess::is_serving);
    }

    void answer_requests() {
        for (const std::string& path : server_->paths()) {
            if (path == "/metrics")
                answer_scrape();
            else if (path == "/readyz" && !is_ready())
                server_->answer(path, 503, "text/plain", "failed: see the log\n");
            else if (path == "/readyz" || path == "/livez")
                server_->answer(path, 200, "text/plain", "ok\n");
            else
                server_->answer(path, 404, "text/plain", "the paths are /livez, /readyz and /metrics\n");
        }
    }

    void answer_scrape() {
        if (!scrape_) scrape_.emplace(processes_);
        if (!scrape_->is_done()) return;
        const std::string text = scrape_->text(options_.failure_gauge);
        server_->answer("/metrics", 200, "text/plain; version=0.0.4; charset=utf-8", text);
        scrape_.reset();
    }

    Context& context_;
    const SupervisorOptions& options_;
    const std::string socket_directory_;
    net::Loop loop_;
    std::unique_ptr<net::HttpServer> server_;
    std::list<InstanceProcess> processes_;
    std::optional<Scrape> scrape_;
    std::optional<std::string> list_text_;
    std::string list_error_;
    Deadline read_at_ = Deadline::never();
    int sockets_ = 0, signals_ = 0;
    bool has_started_all_ = false, is_list_empty_ = false;
};

}  // namespace

Result<void> supervise(Context& context, const SupervisorOptions& options) {
    TRY(check_shared_flags(context));
    std::string directory = context.environment()("TMPDIR").value_or("/tmp") + "/redisctl-XXXXXX";
    if (::mkdtemp(directory.data()) == nullptr)
        return fail(ErrorCode::io, "cannot create a temporary directory", std::strerror(errno),
                    "set TMPDIR to a writable directory");
    Result<void> ended = Supervisor(context, options, directory).run();
    std::error_code ignored;
    std::filesystem::remove_all(directory, ignored);
    return ended;
}

}  // namespace redisctl::supervisor
