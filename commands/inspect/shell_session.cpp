#include "commands/inspect/shell_session.h"

#include "commands/inspect/raw_terminal.h"
#include "output/write.h"

#include <array>
#include <cerrno>
#include <optional>

#include <poll.h>
#include <unistd.h>

namespace redisctl {

namespace {

// The limit on input that has been read but not yet sent.
constexpr size_t most_unsent = 256u << 10;

bool has_input(int fd) {
    pollfd wait{fd, POLLIN, 0};
    return ::poll(&wait, 1, 0) > 0;
}

// Reads stdin only as fast as it can be sent.
class Keyboard final : public net::Task {
  public:
    Keyboard(net::Loop& loop, kube::PodExec& exec) : loop_(loop), exec_(exec) { loop_.add(*this); }
    ~Keyboard() override { loop_.remove(*this); }
    bool ended() const { return ended_; }

  private:
    net::Interest interest() const override {
        const bool wanted = !ended_ && exec_.connected() && exec_.unsent() < most_unsent;
        return wanted ? net::Interest{STDIN_FILENO, true, false} : net::Interest{};
    }

    void advance() override {
        // Other events also wake this task, so skip a read that would block.
        if (interest().fd < 0 || !has_input(STDIN_FILENO)) return;
        std::array<char, 65536> bytes;
        const ssize_t got = ::read(STDIN_FILENO, bytes.data(), bytes.size());
        if (got > 0) return exec_.write({bytes.data(), static_cast<size_t>(got)});
        if (got < 0 && (errno == EINTR || errno == EAGAIN)) return;
        ended_ = true;
        exec_.close_input();
    }

    net::Loop& loop_;
    kube::PodExec& exec_;
    bool ended_ = false;
};

// Sends the terminal's size whenever it changes.
class Window final : public net::Task {
  public:
    Window(net::Loop& loop, kube::PodExec& exec) : loop_(loop), exec_(exec) { loop_.add(*this); }
    ~Window() override { loop_.remove(*this); }

  private:
    net::Interest interest() const override { return {resize_.fd(), true, false}; }

    void advance() override {
        resize_.drain();
        const std::optional<TerminalSize> size = terminal_size(STDIN_FILENO);
        if (!size || size == last_size_) return;
        last_size_ = size;
        exec_.resize(size->columns, size->rows);
    }

    net::Loop& loop_;
    kube::PodExec& exec_;
    ResizeSignal resize_;
    std::optional<TerminalSize> last_size_;
};

Result<int> relay_streams(net::Loop& loop, kube::PodExec& exec, output::Output& output,
                          const kube::ExecQuestion& question) {
    std::optional<Keyboard> keyboard;
    if (question.input) keyboard.emplace(loop, exec);
    bool reported = !question.input;
    while (!output.closed()) {
        const auto news = [&] { return exec.has_output() || exec.ended() || (!reported && keyboard->ended()); };
        if (const Result<void> waited = loop.run(news, Deadline::never()); !waited) {
            Error error = waited.error();
            error.hint = "the command may still be running in the pod";
            return fail(std::move(error));
        }
        if (const std::string text = exec.take_output(); !text.empty()) TRY(output.write(text));
        if (const std::string text = exec.take_error_output(); !text.empty())
            TRY(output::write_all(output.settings().err_fd, text));
        if (exec.ended()) return exec.result();
        if (reported || !keyboard->ended()) continue;
        reported = true;
        // The terminal was closed, so no further input or output is possible.
        if (question.terminal) return fail(ErrorCode::interrupted, "the terminal was closed");
        if (!exec.closes_input())
            output.note(
                "the API server cannot close the command's stdin (that needs Kubernetes 1.30); if the command waits "
                "for more input, press Ctrl-C");
    }
    return 0;
}

}  // namespace

Result<int> run_shell_session(net::Loop& loop, kube::Client& client, output::Output& output,
                              const kube::ExecQuestion& question) {
    const Millis limit = client.request_timeout();
    kube::PodExec exec(client, question, limit.count() > 0 ? Deadline::after(limit) : Deadline::never());
    // Ctrl-C interrupts redisctl itself until the connection is established.
    TRY(loop.run([&] { return exec.connected() || exec.ended(); }, Deadline::never()));
    if (exec.ended() || !question.terminal) return relay_streams(loop, exec, output, question);
    TRY_ASSIGN(const RawTerminal raw, RawTerminal::of(STDIN_FILENO));
    const Window window(loop, exec);
    return relay_streams(loop, exec, output, question);
}

}  // namespace redisctl
