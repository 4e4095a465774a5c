// A command that the user is told to run next. It holds words, not text: the target is added and the words are quoted
// when it becomes a string, so that a pasted hint reaches the same servers in the same way.
#pragma once

#include <fmt/core.h>

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl {

class Hint {
  public:
    enum class Kind : uint8_t { redisctl, kubectl, helm, again };
    using Words = std::vector<std::string>;

    // Hint("config set", name, value, "--node", node). An argument is a string, an integer or a list of strings, and is
    // never split.
    template <typename... Arguments>
    explicit Hint(std::string_view command, const Arguments&... arguments) : command_(command) {
        (append(arguments), ...);
    }
    // Hint::kubectl("rollout status", workload, "-n", ns)
    template <typename... Arguments>
    static Hint kubectl(std::string_view command, const Arguments&... arguments) {
        return Hint(command, arguments...).as(Kind::kubectl);
    }
    template <typename... Arguments>
    static Hint helm(std::string_view command, const Arguments&... arguments) {
        return Hint(command, arguments...).as(Kind::helm);
    }
    // The running command as it was typed, with these flags added or replaced: Hint::again("--confirm", instance).
    // If they replace a value, or select another target or node, the typed consent is dropped (cli/hint_consent).
    template <typename... Arguments>
    static Hint again(const Arguments&... flags) {
        return Hint({}, flags...).as(Kind::again);
    }

    template <typename... Arguments>
    Hint with(const Arguments&... arguments) const {
        Hint longer = *this;
        (longer.append(arguments), ...);
        return longer;
    }

    Kind kind() const { return kind_; }
    const std::string& command() const { return command_; }
    const Words& arguments() const { return arguments_; }

    std::string text() const;
    operator std::string() const { return text(); }

    // text() uses the innermost Renderer. Without one, hints have no target.
    class Renderer {
      public:
        explicit Renderer(std::function<std::string(const Hint&)> render);
        Renderer(const Renderer&) = delete;
        Renderer& operator=(const Renderer&) = delete;
        ~Renderer();

      private:
        std::function<std::string(const Hint&)> outer_;
    };

  private:
    Hint as(Kind kind) && {
        kind_ = kind;
        return std::move(*this);
    }
    void append(std::string_view word) { arguments_.emplace_back(word); }
    void append(std::integral auto number) { arguments_.push_back(std::to_string(number)); }
    void append(const Words& words) { arguments_.insert(arguments_.end(), words.begin(), words.end()); }

    Kind kind_ = Kind::redisctl;
    std::string command_;
    Words arguments_;
};

inline std::string operator+(const std::string& sentence, const Hint& hint) {
    return sentence + hint.text();
}
inline std::string operator+(const Hint& hint, const std::string& sentence) {
    return hint.text() + sentence;
}

}  // namespace redisctl

template <>
struct fmt::formatter<redisctl::Hint> : formatter<string_view> {
    auto format(const redisctl::Hint& hint, format_context& context) const {
        return formatter<string_view>::format(hint.text(), context);
    }
};
