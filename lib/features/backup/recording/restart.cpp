#include "backup/recording/restart.h"

#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "storage/encryption.h"
#include "storage/file.h"

#include <string>
#include <string_view>
#include <utility>

namespace redisctl::backup {

namespace {

// Afterwards `passphrase` has the key of the recording, so that a restore needs to derive only one.
bool decrypts_base(storage::Passphrase& passphrase, storage::Storage& store, const std::string& path) {
    bool is_decrypted = false;
    const auto decryptor = passphrase.decryptor([&](std::string_view) -> Result<void> {
        is_decrypted = true;
        return fail(ErrorCode::refused, "the first message is enough");
    });
    if (store.read(path, [&](std::string_view bytes) { return decryptor->write(bytes); })) (void)decryptor->finish();
    return is_decrypted;
}

}  // namespace

std::unique_ptr<Recording> reopen_latest(RecordingPlace place, const Manifest& instance) {
    if (place.writer.empty()) return nullptr;
    const Result<Catalog> catalog = read_catalog(place.store, place.directory);
    if (!catalog) return nullptr;
    const CatalogEntry* latest = nullptr;
    for (const CatalogEntry& one : catalog->backups) {
        const bool is_continuous = one.manifest.aof && one.manifest.aof->continuation;
        if (is_continuous && compare_origin(one.manifest, instance) != Origin::other) latest = &one;
    }
    if (latest == nullptr || latest->state != "ok") return nullptr;
    const Manifest& manifest = latest->manifest;
    const bool encrypts = place.encoding.passphrase != nullptr;
    if (manifest.compressed != place.encoding.compressed || manifest.encrypted != encrypts) return nullptr;
    // After a step of the clock, this run would take itself for the earlier one.
    if (manifest.aof->continuation->writer > place.writer) return nullptr;
    if (encrypts) {
        auto passphrase = std::make_shared<storage::Passphrase>(*place.encoding.passphrase);
        if (!decrypts_base(*passphrase, *place.store, latest->path)) return nullptr;
        place.encoding.passphrase = std::move(passphrase);
    }
    return Recording::reopen(std::move(place), manifest).value_or(nullptr);
}

}  // namespace redisctl::backup
