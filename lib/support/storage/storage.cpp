#include "storage/storage.h"

#include "base/text.h"
#include "storage/s3.h"

#include <fmt/core.h>

#include <filesystem>

namespace redisctl::storage {

Result<std::string> Storage::read_text(const std::string& path, size_t most_bytes) {
    std::string text;
    TRY(read(path, [&](std::string_view bytes) -> Result<void> {
        text += bytes;
        if (text.size() <= most_bytes) return {};
        return fail(ErrorCode::io, fmt::format("{} is too large", printable(path)), "over " + human_bytes(most_bytes));
    }));
    return text;
}

Result<std::shared_ptr<Storage>> storage_for(const std::string& path, const Environment& environment, net::Loop* loop) {
    if (path.starts_with(s3_scheme)) return s3_storage(path, environment, loop);
    if (is_url(path))
        return fail(ErrorCode::usage, fmt::format("{} is not a supported storage URL", printable(path)),
                    "backups are kept in a local directory or in s3://BUCKET/PREFIX",
                    "for other storage systems, pipe the backup into their command-line client: " +
                        Hint("backup rdb", "--stdout"));
    std::error_code unknown;
    if ((path == "~" || path.starts_with("~/")) && !std::filesystem::exists(path, unknown))
        return fail(ErrorCode::usage, fmt::format("the shell did not expand the ~ in {}", printable(path)), {},
                    "use $HOME instead of ~");
    return local_storage();
}

bool is_url(std::string_view path) {
    const size_t separator = path.find(":/");  // normalizing a path turns :// into :/
    return separator != std::string_view::npos && path.find('/') > separator;
}

std::string join(std::string_view directory, std::string_view name) {
    return fmt::format("{}{}{}", directory, directory.ends_with('/') ? "" : "/", name);
}

std::string directory_of(std::string_view path) {
    const size_t slash = path.rfind('/');
    return slash == std::string_view::npos ? "." : std::string(path.substr(0, slash == 0 ? 1 : slash));
}

std::string name_of(std::string_view path) {
    return std::string(path.substr(path.rfind('/') + 1));
}

std::string absolute(const std::string& path) {
    if (is_url(path) || path == standard_stream) return path;
    std::error_code failed;
    const std::filesystem::path found = std::filesystem::absolute(path, failed);
    return failed ? path : found.lexically_normal().string();
}

}  // namespace redisctl::storage
