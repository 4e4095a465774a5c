// A problem that redisctl does not repair unattended.
#pragma once

#include "base/error.h"

#include <string>

namespace redisctl::guard {

struct Alarm {
    std::string node;  // or another subject, such as a Service; empty for a failed poll
    Error error;
    // A finding is raised only once it has lasted, and while no other alarm names its cause.
    bool is_finding = false;
};

}  // namespace redisctl::guard
