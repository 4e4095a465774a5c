#include "restore/resume_file.h"

#include <filesystem>
#include <system_error>

namespace redisctl {

namespace {

std::string resume_file_name(const std::string& operation) {
    return "redisctl-resume-" + operation + ".rdb";
}

}  // namespace

std::string keep_resume_file(const std::string& loaded, const std::string& operation) {
    namespace fs = std::filesystem;
    const fs::path kept = fs::path(loaded).parent_path().parent_path() / resume_file_name(operation);
    std::error_code failed;
    fs::permissions(loaded, fs::perms::owner_read | fs::perms::owner_write, failed);
    if (!failed) fs::create_hard_link(loaded, kept, failed);
    return failed ? std::string() : kept.string();
}

void remove_resume_file(const std::string& path, const std::string& operation) {
    std::error_code ignored;
    if (std::filesystem::path(path).filename() == resume_file_name(operation)) std::filesystem::remove(path, ignored);
}

}  // namespace redisctl
