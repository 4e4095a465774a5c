#include "backup/find.h"

#include "backup/catalog.h"
#include "backup/identity.h"
#include "base/text.h"

#include <fmt/core.h>

#include <filesystem>
#include <utility>

#include <unistd.h>

namespace redisctl::backup {

namespace {

constexpr std::string_view latest_word = "latest";

bool is_stream(const std::string& path) {
    std::error_code unknown;
    return path == storage::standard_stream || path == "/dev/stdin" || path.starts_with("/dev/fd/") ||
           std::filesystem::is_other(path, unknown);
}

// All files of a backup begin with the same stem, which ends with the ID.
std::string stem_in(const std::string& name) {
    const std::string id = id_in(name);
    return id.empty() ? id : name.substr(0, name.find(id) + id.size());
}

class BackupFinder {
  public:
    BackupFinder(Catalog catalog, const Search& search)
        : catalog_(std::move(catalog)), passphrase_(std::make_shared<storage::Passphrase>(search.passphrase_file)) {}

    std::vector<Named> by_path(const std::string& path, const std::string& name) const {
        for (const CatalogEntry& entry : catalog_.backups) {
            if (name == entry.manifest.file) return {named(path, entry.manifest)};
            if (name == storage::name_of(entry.manifest_path) ||
                (entry.manifest.aof && name == aof_folder_name(entry.manifest)))
                return {named(entry.path, entry.manifest)};
        }
        const std::string manifest = catalog_.unreadable.contains(name) ? name : stem_in(name) + ".json";
        return {catalog_.unreadable.contains(manifest) ? damaged(manifest) : named(path, {})};
    }

    std::vector<Named> by_id(const std::string& what) const {
        std::vector<Named> found;
        for (const CatalogEntry& entry : catalog_.backups)
            if (entry.manifest.id == what || entry.manifest.file == what)
                found.push_back(named(entry.path, entry.manifest));
        for (const auto& [name, error] : catalog_.unreadable)
            if (id_in(name) == what || name == stem_in(what) + ".json") found.push_back(damaged(name));
        return found;
    }

    std::vector<Named> latest(std::string_view contents) const {
        std::vector<Named> found;
        for (const CatalogEntry& entry : catalog_.backups) {
            if (entry.manifest.safety || entry.manifest.contents().find(contents) == std::string::npos) continue;
            std::erase_if(found, [&](const Named& older) {
                return compare_origin(*older.manifest, entry.manifest) != Origin::other;
            });
            found.push_back(named(entry.path, entry.manifest));
        }
        // The name of a damaged manifest still tells its instance and its time.
        for (const auto& [name, error] : catalog_.unreadable)
            for (Named& one : found) {
                Manifest later = one.manifest.value_or(Manifest{});
                later.id = id_in(name);
                if (one.manifest && later.id > one.manifest->id && manifest_name(later) == name) one = damaged(name);
            }
        return found;
    }

    std::vector<Named> all() const {
        std::vector<Named> found;
        found.reserve(catalog_.backups.size());
        for (const CatalogEntry& entry : catalog_.backups) found.push_back(named(entry.path, entry.manifest));
        for (const auto& [name, error] : catalog_.unreadable) found.push_back(damaged(name));
        for (const auto& [name, file] : catalog_.files) {
            const std::string stem = stem_in(name);
            if (stem.empty() || storage::is_unfinished(name) || catalog_.files.contains(stem + ".json") ||
                !(name.starts_with(stem + ".rdb") || name.starts_with(stem + ".aof/appendonly.aof.1.base")))
                continue;
            found.push_back(named(storage::join(catalog_.directory, name), {}));
            found.back().manifest_error = printable(stem) + ".json is missing";
        }
        return found;
    }

  private:
    Named named(std::string path, std::optional<Manifest> manifest) const {
        return {std::move(path), std::move(manifest), catalog_.store, passphrase_};
    }

    Named damaged(const std::string& manifest) const {
        const Error& error = catalog_.unreadable.at(manifest);
        Named backup = named(storage::join(catalog_.directory, manifest), {});
        backup.manifest_error = fmt::format("{}: {}", error.message, error.cause);
        return backup;
    }

    const Catalog catalog_;
    const std::shared_ptr<storage::Passphrase> passphrase_;
};

Result<std::vector<Named>> at_least_one(std::vector<Named> found, const std::string& what, const Search& search) {
    if (!found.empty()) return found;
    const std::string directory = search.directory.empty() ? "." : search.directory;
    return fail(ErrorCode::not_found, fmt::format("there is no backup {}in {}", what, printable(directory)), {},
                Hint("backup list", "--dir", directory));
}

}  // namespace

bool Named::is_local_file() const {
    return !storage::is_url(path) && !is_stream(path);
}

std::string Named::folder() const {
    if (manifest && manifest->has_rdb() && path.ends_with("/" + manifest->file))
        return path.substr(0, path.size() - manifest->file.size() - 1);
    return is_stream(path) ? "." : storage::directory_of(path);
}

Result<std::vector<Named>> find_backups(Context& context, const std::string& what, const Search& search) {
    if (what == storage::standard_stream && (context.globals().redis.from_stdin || ::isatty(STDIN_FILENO) == 1))
        return fail(ErrorCode::usage, "the backup cannot be read from stdin",
                    "stdin is a terminal, or is already used by --password-stdin",
                    "pipe only the backup into the command");
    if (is_stream(what)) return BackupFinder({storage::local_storage(), {}, {}, {}, {}}, search).by_path(what, {});
    std::error_code unknown;
    if (what.find('/') != std::string::npos || (what != latest_word && std::filesystem::exists(what, unknown))) {
        const std::string file = what.size() > 1 && what.ends_with('/') ? what.substr(0, what.size() - 1) : what;
        TRY_ASSIGN(auto store, open_storage(context, file));
        TRY_ASSIGN(Catalog catalog, read_catalog(std::move(store), storage::directory_of(file)));
        return BackupFinder(std::move(catalog), search).by_path(what, storage::name_of(file));
    }
    TRY_ASSIGN(Catalog catalog, read_catalog(context, search.directory));
    const BackupFinder finder(std::move(catalog), search);
    return at_least_one(what == latest_word ? finder.latest(search.contents) : finder.by_id(what),
                        fmt::format("'{}' ", printable(what)), search);
}

Result<std::vector<Named>> all_backups(Context& context, const Search& search) {
    TRY_ASSIGN(Catalog catalog, read_catalog(context, search.directory));
    return at_least_one(BackupFinder(std::move(catalog), search).all(), "", search);
}

}  // namespace redisctl::backup
