#include "base/hint.h"

#include "base/shell_words.h"

namespace redisctl {

namespace {

std::function<std::string(const Hint&)> hint_renderer;

}  // namespace

std::string Hint::text() const {
    if (hint_renderer) return hint_renderer(*this);
    if (kind_ == Kind::again) return shell_line(arguments_);
    const std::string start = (kind_ == Kind::kubectl ? "kubectl "
                               : kind_ == Kind::helm  ? "helm "
                                                      : "redisctl ") +
                              command_;
    return arguments_.empty() ? start : start + ' ' + shell_line(arguments_);
}

Hint::Renderer::Renderer(std::function<std::string(const Hint&)> render)
    : outer_(std::exchange(hint_renderer, std::move(render))) {}

Hint::Renderer::~Renderer() {
    hint_renderer = std::move(outer_);
}

}  // namespace redisctl
