// The RDB that `restore aof` has made. Another one from the same AOF has its keys in another order, so only this file
// lets an interrupted restore continue without sending keys twice.
#pragma once

#include <string>

namespace redisctl {

// Links the file beside its temporary directory, for its owner only. Returns the new path; empty if that fails.
std::string keep_resume_file(const std::string& loaded, const std::string& operation);

// Does nothing to any other file than that of this operation.
void remove_resume_file(const std::string& path, const std::string& operation);

}  // namespace redisctl
