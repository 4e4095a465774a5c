// Settings outside the command line, and persistent files, for the man page and docs/reference/settings.md.
#pragma once

#include <span>
#include <string_view>

namespace redisctl::cli {

struct Setting {
    std::string_view name;  // "KUBECONFIG", "~/.kube/config"
    std::string_view text;  // a sentence; `code` in backquotes
};

std::span<const Setting> environment_settings();
std::span<const Setting> files();

}  // namespace redisctl::cli
