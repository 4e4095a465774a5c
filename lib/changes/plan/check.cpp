#include "changes/plan/check.h"

namespace redisctl::changes {

std::string_view verdict_name(Verdict verdict) {
    switch (verdict) {
        case Verdict::ok:
            return "ok";
        case Verdict::warn:
            return "warn";
        case Verdict::block:
            return "block";
        case Verdict::unknown:
            break;
    }
    return "unknown";
}

Verdict verdict_if(std::optional<bool> good) {
    return !good ? Verdict::unknown : *good ? Verdict::ok : Verdict::block;
}

bool refuses(const Check& check) {
    return check.verdict == Verdict::block || check.verdict == Verdict::unknown;
}

}  // namespace redisctl::changes
