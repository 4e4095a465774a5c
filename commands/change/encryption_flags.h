// The flags with which `guard` and `heal` encrypt saved writes.
#pragma once

#include "base/result.h"
#include "commands/command.h"

#include <string>
#include <vector>

namespace redisctl {

struct EncryptionFlags {
    bool encrypt = false;
    std::string passphrase_file;
};

// Appends --encrypt with this help text, and --passphrase-file. The flags must outlive the options.
void add_encryption_options(std::vector<Option>& options, EncryptionFlags& flags, const char* help);

// The absolute path of a usable passphrase; empty without --encrypt. Errors: usage.
Result<std::string> checked_passphrase_file(const EncryptionFlags& flags);

}  // namespace redisctl
