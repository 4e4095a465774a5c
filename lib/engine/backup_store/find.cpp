#include "backup_store/find.h"

#include "backup_store/catalog.h"
#include "backup_store/identity.h"
#include "base/reasons.h"
#include "base/text.h"
#include "storage/s3.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include <unistd.h>

namespace redisctl::backup {

namespace {

constexpr std::string_view latest_word = "latest";
constexpr size_t most_older_manifests = 48;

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

// An instance on plain hosts has backups under each address that was typed for it. They form one series.
void add_latest(std::vector<Named>& found, Named latest) {
    const auto known = std::ranges::find_if(found, [&](const Named& one) {
        return one.manifest && latest.manifest && compare_origin(*one.manifest, *latest.manifest) != Origin::other;
    });
    if (known == found.end()) return found.push_back(std::move(latest));
    if (known->id() < latest.id()) std::swap(*known, latest);
    std::vector<std::string>& older = known->older->manifests;
    older.push_back(manifest_name(*latest.manifest));
    older.insert(older.end(), latest.older->manifests.begin(), latest.older->manifests.end());
    std::ranges::sort(older, std::greater(), id_in);
}

class BackupFinder {
  public:
    BackupFinder(std::shared_ptr<storage::Storage> store, const std::string& directory,
                 std::shared_ptr<storage::Passphrase> passphrase)
        : store_(std::move(store)),
          directory_(directory.empty() ? "." : directory),
          passphrase_(std::move(passphrase)) {}

    Result<std::vector<Named>> by_path(const std::string& path, const std::string& name) const {
        const bool is_manifest = may_be_manifest(name);
        std::optional<Named> found;
        if (is_manifest || !stem_in(name).empty()) {
            TRY_ASSIGN(found, by_manifest(is_manifest ? name : stem_in(name) + ".json"));
        }
        if (found && (is_manifest || !found->manifest)) return std::vector{*found};
        if (found && found->manifest->aof && name == aof_folder_name(*found->manifest)) return std::vector{*found};
        if (found && name == found->manifest->file) return std::vector{named(path, found->manifest)};
        return std::vector{named(path, {})};
    }

    Result<std::vector<Named>> by_id(const std::string& what) const {
        TRY_ASSIGN(const std::set<std::string> names, list());
        std::vector<Named> found;
        for (const std::string& name : names) {
            const bool is_renamed = id_in(name).empty();
            const bool fits = is_renamed || id_in(name) == what || name == stem_in(what) + ".json";
            if (!fits || !may_be_manifest(name)) continue;
            TRY_ASSIGN(std::optional<Named> one, by_manifest(name));
            if (!one) continue;
            const std::optional<Manifest>& manifest = one->manifest;
            if (manifest ? manifest->id == what || manifest->file == what : !is_renamed) found.push_back(*one);
        }
        return found;
    }

    // File names sort by instance and then by time.
    Result<std::vector<Named>> latest(std::string_view contents) const {
        TRY_ASSIGN(const std::set<std::string> names, list());
        std::map<std::string, std::vector<std::string>> by_instance;
        for (auto name = names.rbegin(); name != names.rend(); ++name) {
            const std::string stem = stem_in(*name);
            if (stem.empty() || *name != stem + ".json") continue;
            const auto rdb = names.lower_bound(stem + ".rdb");
            const bool has_no_aof = rdb != names.end() && rdb->starts_with(stem + ".rdb");
            if (contents != aof_kind || !has_no_aof)
                by_instance[stem.substr(0, stem.size() - id_in(stem).size())].push_back(*name);
        }
        std::vector<Named> found;
        for (const auto& [instance, manifests] : by_instance)
            for (auto name = manifests.begin(); name != manifests.end(); ++name) {
                TRY_ASSIGN(std::optional<Named> one, by_manifest(*name));
                if (!one || !can_be_latest(*one, contents)) continue;
                one->older = OlderBackups{directory_, std::string(contents), {std::next(name), manifests.end()}};
                add_latest(found, std::move(*one));
                break;
            }
        return found;
    }

    Result<std::vector<Named>> all() const {
        TRY_ASSIGN(const Catalog catalog, read_catalog(store_, directory_));
        std::vector<Named> found;
        found.reserve(catalog.backups.size());
        for (const CatalogEntry& entry : catalog.backups) found.push_back(named(entry.path, entry.manifest));
        for (const auto& [name, error] : catalog.unreadable) found.push_back(without_manifest(name, error));
        for (const auto& [name, file] : catalog.files) {
            const std::string stem = stem_in(name);
            if (stem.empty() || storage::is_unfinished(name) || catalog.files.contains(stem + ".json") ||
                !(name.starts_with(stem + ".rdb") || name.starts_with(stem + ".aof/appendonly.aof.1.base")))
                continue;
            found.push_back(named(storage::join(directory_, name), {}));
            found.back().manifest_error = printable(stem) + ".json is missing";
        }
        return found;
    }

    // nullopt: there is no such manifest.
    Result<std::optional<Named>> by_manifest(const std::string& name) const {
        const std::string path = storage::join(directory_, name);
        Result<Manifest> manifest = read_manifest(*store_, path);
        if (manifest) return named(manifest->has_rdb() ? storage::join(directory_, manifest->file) : path, *manifest);
        if (manifest.error().code == ErrorCode::not_found) return std::nullopt;
        if (!concerns_one_file(manifest.error())) return fail(manifest.error());
        return without_manifest(name, manifest.error());
    }

    static bool can_be_latest(const Named& backup, std::string_view contents) {
        const std::optional<Manifest>& manifest = backup.manifest;
        return !manifest || (!manifest->safety && manifest->contents().find(contents) != std::string::npos);
    }

  private:
    Result<std::set<std::string>> list() const {
        TRY_ASSIGN(const std::vector<storage::Entry> entries, store_->list(directory_));
        std::set<std::string> names;
        for (const storage::Entry& entry : entries)
            if (!entry.is_directory) names.insert(entry.name);
        return names;
    }

    Named named(std::string path, std::optional<Manifest> manifest) const {
        return {std::move(path), std::move(manifest), store_, passphrase_};
    }

    Named without_manifest(const std::string& name, const Error& error) const {
        Named backup = named(storage::join(directory_, name), {});
        backup.manifest_error = fmt::format("{}: {}", error.message, error.cause);
        if (error.reason != reasons::damaged) backup.read_error = error;
        return backup;
    }

    const std::shared_ptr<storage::Storage> store_;
    const std::string directory_;
    const std::shared_ptr<storage::Passphrase> passphrase_;
};

Result<BackupFinder> finder_in(Context& context, const std::string& directory, const Search& search) {
    TRY_ASSIGN(auto store, open_storage(context, directory));
    return BackupFinder(std::move(store), directory, std::make_shared<storage::Passphrase>(search.passphrase_file));
}

Result<std::vector<Named>> at_least_one(std::vector<Named> found, const std::string& what, const Search& search) {
    if (!found.empty()) return found;
    const std::string directory = search.directory.empty() ? "." : search.directory;
    return fail(ErrorCode::not_found, fmt::format("there is no backup {}in {}", what, printable(directory)), {},
                Hint("backup list", "--dir", directory));
}

}  // namespace

std::string Named::id() const {
    return manifest ? manifest->id : id_in(storage::name_of(path));
}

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
    if (is_stream(what))
        return std::vector{Named{
            .path = what, .manifest = {}, .passphrase = std::make_shared<storage::Passphrase>(search.passphrase_file)}};
    std::error_code unknown;
    if (what.find('/') != std::string::npos || (what != latest_word && std::filesystem::exists(what, unknown))) {
        const std::string file = what.size() > 1 && what.ends_with('/') ? what.substr(0, what.size() - 1) : what;
        TRY(open_storage(context, file));  // validates the whole URL
        const std::string directory = storage::directory_of(file);
        if (storage::is_url(file) && !directory.starts_with(storage::s3_scheme))
            return fail(ErrorCode::usage, fmt::format("{} is a bucket, not a backup", printable(what)), {},
                        Hint("backup list", "--dir", what));
        TRY_ASSIGN(const BackupFinder finder, finder_in(context, directory, search));
        return finder.by_path(what, storage::name_of(file));
    }
    TRY_ASSIGN(const BackupFinder finder, finder_in(context, search.directory, search));
    TRY_ASSIGN(std::vector<Named> found, what == latest_word ? finder.latest(search.contents) : finder.by_id(what));
    return at_least_one(std::move(found), fmt::format("'{}' ", printable(what)), search);
}

Result<std::vector<Named>> latest_and_older(const Named& latest, const std::function<bool(const Named&)>& is_wanted,
                                            std::optional<int64_t> begun_by) {
    std::vector<Named> found{latest};
    if (!latest.older || is_wanted(latest)) return found;
    const BackupFinder finder(latest.store, latest.older->directory, latest.passphrase);
    std::string last_start = begun_by ? rfc3339(*begun_by) : "";  // as an ID begins
    std::erase_if(last_start, [](char c) { return c == '-' || c == ':'; });
    size_t read = 0;
    for (const std::string& name : latest.older->manifests) {
        if (id_in(name).substr(0, last_start.size()) > last_start) continue;
        if (++read > most_older_manifests) break;
        TRY_ASSIGN(std::optional<Named> one, finder.by_manifest(name));
        if (!one || !BackupFinder::can_be_latest(*one, latest.older->contents)) continue;
        found.push_back(std::move(*one));
        if (is_wanted(found.back())) break;
    }
    return found;
}

bool is_named_after(const Named& backup, Manifest instance) {
    const auto matches = [&](const std::string& name) {
        instance.id = id_in(name);
        return name == manifest_name(instance);
    };
    if (backup.older && std::ranges::any_of(backup.older->manifests, matches)) return true;
    return matches(backup.manifest ? manifest_name(*backup.manifest) : storage::name_of(backup.path));
}

Result<std::vector<Named>> all_backups(Context& context, const Search& search) {
    TRY_ASSIGN(const BackupFinder finder, finder_in(context, search.directory, search));
    TRY_ASSIGN(std::vector<Named> found, finder.all());
    return at_least_one(std::move(found), "", search);
}

}  // namespace redisctl::backup
