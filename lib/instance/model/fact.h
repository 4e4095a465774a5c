// Something that redisctl reads from a server or from Kubernetes.
#pragma once

#include "base/result.h"

#include <optional>
#include <utility>

namespace redisctl::model {

// The value, or why it is unknown. Unlike a Result it starts as unknown, so that a fact that was never read cannot be
// mistaken for "there is none".
template <class T>
struct Fact : Result<T> {
    Fact() : Result<T>(fail(ErrorCode::unreachable, "it was not read")) {}

    template <class Value>
    requires(!std::is_same_v<std::decay_t<Value>, Fact>) Fact& operator=(Value&& value) {
        Result<T>::operator=(Result<T>(std::forward<Value>(value)));
        return *this;
    }
};

template <class T>
std::optional<Error> error_of(const Fact<T>& fact) {
    if (fact) return std::nullopt;
    return fact.error();
}

}  // namespace redisctl::model
