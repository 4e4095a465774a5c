#include "commands/change/encryption_flags.h"

#include "base/input_text.h"
#include "base/secret.h"
#include "base/text.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <filesystem>
#include <system_error>
#include <utility>

namespace redisctl {

void add_encryption_options(std::vector<Option>& options, EncryptionFlags& flags, const char* help) {
    options.push_back({"--encrypt", "", help, &flags.encrypt});
    options.push_back(
        {"--passphrase-file", "FILE", "Read the passphrase for encryption from a file", &flags.passphrase_file});
}

Result<std::string> checked_passphrase_file(const EncryptionFlags& flags) {
    const std::string& file = flags.passphrase_file;
    if (!flags.encrypt && file.empty()) return std::string();
    if (!flags.encrypt)
        return fail(ErrorCode::usage, "--passphrase-file works only with --encrypt",
                    "without that flag, nothing is encrypted", Hint::again("--encrypt"));
    if (file.empty())
        return fail(ErrorCode::usage, "--encrypt needs a passphrase", {}, Hint::again("--passphrase-file", "FILE"));

    std::error_code unreadable;
    if (std::filesystem::is_other(file, unreadable))
        return fail(ErrorCode::usage, fmt::format("--passphrase-file: {} is not a regular file", printable(file)),
                    "the passphrase is read again for each saved file", Hint::again("--passphrase-file", "FILE"));
    TRY_ASSIGN(std::string text, text_of_file(file));
    if (Secret(without_line_end(std::move(text))).empty())
        return fail(ErrorCode::usage, "the passphrase is empty", {},
                    fmt::format("write a passphrase to {}", printable(file)));
    return storage::absolute(file);
}

}  // namespace redisctl
