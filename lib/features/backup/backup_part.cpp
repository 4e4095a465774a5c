#include "backup/backup_part.h"

#include "base/reasons.h"
#include "base/text.h"
#include "storage/file.h"

#include <fmt/core.h>

#include <utility>

namespace redisctl::backup {

Result<void> read_part(const Named& backup, const Part& part, const storage::Consumer& consume) {
    if (part.encrypted && backup.passphrase->file().empty())
        return fail(ErrorCode::usage, fmt::format("{} is encrypted", printable(part.file)), {},
                    Hint::again("--passphrase-file", "FILE"));
    const std::string path = storage::join(backup.folder(), part.file);
    TRY_ASSIGN(storage::FileRead file, storage::read_file(*backup.store, path, *backup.passphrase, consume));
    if (file.stored != storage::Digest{part.bytes, part.sha256})
        return fail(Error{ErrorCode::io, fmt::format("{} is damaged", printable(part.file)),
                          "its content does not match the manifest", Hint("backup verify"), reasons::damaged});
    if (!file.undecoded) return {};
    // The digest is right, so damage is ruled out.
    if (file.undecoded->reason == reasons::wrong_passphrase) {
        file.undecoded->message = fmt::format("{} cannot be decrypted", printable(part.file));
        file.undecoded->cause = "the passphrase is wrong";
    }
    return fail(std::move(*file.undecoded));
}

Result<std::string> text_of_part(const Named& backup, const Part& part) {
    constexpr size_t largest_text = 256u << 20;
    std::string text;
    TRY(read_part(backup, part, [&](std::string_view bytes) -> Result<void> {
        text += bytes;
        if (text.size() <= largest_text) return {};
        return fail(
            Error{ErrorCode::io, fmt::format("{} is too large", printable(part.file)), {}, {}, reasons::damaged});
    }));
    return text;
}

}  // namespace redisctl::backup
