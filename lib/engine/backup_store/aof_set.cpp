#include "backup_store/aof_set.h"

#include "backup_store/check.h"
#include "base/text.h"
#include "redis/rdb_types.h"
#include "storage/stage.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace redisctl::backup {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view list_ending = ".manifest", rdb_ending = ".rdb";
constexpr const char* aof_folder = "appendonlydir";
constexpr uint64_t longest_list = 1u << 20;

// The AOF manifests in a directory. A server writes exactly one.
Result<std::vector<std::string>> lists_in(const std::string& folder) {
    std::vector<std::string> found;
    std::error_code error;
    for (fs::directory_iterator each(folder, error), end; !error && each != end; each.increment(error))
        if (each->path().filename().string().ends_with(list_ending)) found.push_back(each->path().string());
    if (error) return fail(ErrorCode::io, fmt::format("{} cannot be read", printable(folder)), error.message());
    return found;
}

std::unexpected<Error> no_set(const std::string& path, std::string cause, std::string hint = {}) {
    return fail(ErrorCode::not_found, fmt::format("{} is not an AOF", printable(path)), std::move(cause),
                std::move(hint));
}

// Parses lines such as "file appendonly.aof.1.base.rdb seq 1 type b"; later versions append more fields. A name with
// spaces is quoted, and is never a default name. Type h marks history files, which are not loaded at startup.
Result<void> read_list(const std::string& text, AofSet& set) {
    for (const std::string_view line : split(text, '\n')) {
        if (trim(line).empty() || line.front() == '#') continue;
        const std::vector<std::string_view> words = split(trim(line), ' ');
        std::map<std::string_view, std::string_view> pairs;
        for (size_t i = 0; i + 1 < words.size(); i += 2) pairs[words[i]] = words[i + 1];
        const std::string_view file = pairs["file"], type = pairs["type"];
        if (file.empty() || file.front() == '"' || file.find('/') != std::string_view::npos || type.size() != 1)
            return no_set(set.path,
                          fmt::format("its manifest has an invalid line: {}", printable(line.substr(0, 200))));
        if (type != "h") set.files.emplace_back(file);
    }
    return set.files.empty() ? no_set(set.path, "its manifest lists no files") : Result<void>{};
}

Result<void> measure(AofSet& set) {
    for (const std::string& path : set.paths()) {
        std::error_code error;
        set.bytes += fs::file_size(path, error);
        if (error)
            return fail(ErrorCode::not_found, fmt::format("{} cannot be read", printable(path)), error.message());
    }
    return {};
}

Result<AofSet> set_of_folder(std::string folder) {
    while (folder.size() > 1 && folder.ends_with('/')) folder.pop_back();
    AofSet set;
    set.path = std::move(folder);
    TRY_ASSIGN(std::vector<std::string> lists, lists_in(set.path));
    std::error_code error;
    if (lists.empty() && fs::is_directory(set.path + "/" + aof_folder, error)) {
        // The path is the server's data directory, so descend into its AOF directory.
        set.path += std::string("/") + aof_folder;
        TRY_ASSIGN(lists, lists_in(set.path));
    }
    if (lists.empty())
        return no_set(set.path, "it has no manifest (appendonly.aof.manifest)",
                      "specify the AOF directory, or the single AOF file of a server older than 7.0");
    if (lists.size() > 1)
        return no_set(set.path, fmt::format("it has {} manifests", lists.size()),
                      "copy the files of one AOF into a separate directory");
    TRY_ASSIGN(const std::string text, set.source.store->read_text(lists.front(), longest_list));
    TRY(read_list(text, set));
    TRY(measure(set));
    return set;
}

// A single-file AOF begins with an RDB preamble, a command, or an annotation.
Result<AofSet> set_of_file(const std::string& path) {
    TRY_ASSIGN(const std::vector<std::string> lists, lists_in(fs::absolute(path).parent_path()));
    if (!lists.empty())
        return fail(
            Error{ErrorCode::refused, fmt::format("{} is only one file of a multi-part AOF", printable(path)),
                  fmt::format("the files are listed in {}", printable(fs::path(lists.front()).filename().string())),
                  Hint("restore aof", fs::absolute(path).parent_path().string()), "ONE_OF_SEVERAL"});
    AofSet set;
    set.path = path;
    TRY(measure(set));
    std::string head(storage::sealed_magic.size(), '\0');
    std::ifstream(path, std::ios::binary).read(head.data(), static_cast<std::streamsize>(head.size()));
    const std::initializer_list<std::string_view> magics{"REDIS",
                                                         "VALKEY",
                                                         redis::compressed_stream_magic,
                                                         "*",
                                                         "#",
                                                         storage::zstd_magic,
                                                         storage::gzip_magic,
                                                         storage::sealed_magic};
    if (std::ranges::any_of(magics, [&](std::string_view magic) { return head.starts_with(magic); })) return set;
    return no_set(path, set.bytes == 0 ? "it is empty" : "it does not start with an RDB or a command");
}

AofSet set_of_backup(const Named& named) {
    const Manifest& manifest = *named.manifest;
    AofSet set;
    set.path = storage::join(named.folder(), aof_folder_name(manifest));
    for (const Part& part : manifest.files())
        if (part.name != "manifest") set.files.push_back(storage::name_of(part.file));
    set.bytes = manifest.total_bytes();
    set.manifest = manifest;
    set.notes[manifest.server + "-ver"] = manifest.server_version;
    return set;
}

Result<AofSet> set_of(const Named& named) {
    if (named.manifest && named.manifest->aof) return set_of_backup(named);
    if (named.manifest)
        return fail(Error{ErrorCode::refused, fmt::format("backup {} contains no AOF", printable(named.manifest->id)),
                          fmt::format("it contains {}", named.manifest->contents()), Hint("restore rdb", named.path),
                          "NO_AOF"});
    AofSet single;
    single.path = named.path;
    if (!named.manifest_error.empty())
        return fail(damaged_aof(single, named.manifest_error).with_hint(Hint("backup list")));
    if (!named.is_local_file()) return single;
    std::error_code error;
    if (fs::is_directory(named.path, error)) return set_of_folder(named.path);
    if (named.path.ends_with(list_ending)) return set_of_folder(fs::absolute(named.path).parent_path());
    return set_of_file(named.path);
}

}  // namespace

std::vector<std::string> AofSet::paths() const {
    std::vector<std::string> all = files;
    for (std::string& file : all) file.insert(0, path + '/');
    return all.empty() ? std::vector{path} : all;
}

std::string AofSet::above() const {
    return Named{path, {}}.folder();
}

Error damaged_aof(const AofSet& set, const std::string& cause) {
    return {ErrorCode::refused, fmt::format("{} cannot be restored", printable(set.path)), cause,
            set.manifest ? Hint("backup verify", set.path).text()
                         : "to find the damage and truncate a copy at that point: redis-check-aof --fix",
            "NOT_WHOLE"};
}

bool is_aof_of_server(const std::string& path) {
    if (storage::is_url(path)) return false;
    std::error_code error;
    if (!fs::is_directory(path, error)) return path.ends_with(list_ending) || path.ends_with(".aof");
    // A data directory can also hold backups, and then means those.
    for (fs::directory_iterator each(path, error), end; !error && each != end; each.increment(error))
        if (!id_in(each->path().filename().string()).empty()) return false;
    const auto has_list = [](const std::string& folder) {
        const Result<std::vector<std::string>> lists = lists_in(folder);
        return lists && !lists->empty();
    };
    return has_list(path) || has_list(storage::join(path, aof_folder));
}

Result<AofSet> aof_set(const Named& named) {
    TRY(named.readable());
    TRY_ASSIGN(AofSet set, set_of(named));
    set.source = named;
    return set;
}

Result<void> verify(AofSet& set) {
    if (set.manifest || set.files.empty() || !set.files.front().ends_with(rdb_ending)) return {};
    TRY_ASSIGN(Checked checked, check_rdb({set.paths().front(), {}}));
    for (const Check& check : checked.checks) {
        if (!check.has_failed() || check.name == restorable_check) continue;
        const Error error = damaged_aof(set, fmt::format("{}: {}", check.name, check.value));
        return fail(check.hint.empty() ? error : Error(error).with_hint(check.hint));
    }
    set.notes = std::move(checked.facts->notes);
    return {};
}

}  // namespace redisctl::backup
