// The value types of the keys that are restored, which decide what a server must support. Pure.
#pragma once

#include "redis/rdb_stream_converter.h"
#include "redis/rdb_visitor.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace redisctl {

struct SurveyedKeys {
    int64_t count = 0;
    std::string first;  // key_text()
};

struct FileTypes {
    std::map<uint8_t, SurveyedKeys> keys;
    // Streams of which redis::StreamConverter changes more than the encoding.
    SurveyedKeys with_released_entries, with_producers;
    SurveyedKeys blessed;
    bool has_unreadable_stream = false;  // then no stream is converted, and a check refuses before the first write
};

// Takes one value after another, as a redis::RdbVisitor gets them.
class TypeSurvey {
  public:
    explicit TypeSurvey(FileTypes& types) : types_(types) {}

    void begin(const redis::RdbKey& key);
    void add(std::string_view bytes) {
        if (stream_) stream_->feed(bytes);
    }
    void finish();

  private:
    FileTypes& types_;
    std::optional<redis::StreamConverter> stream_;
    std::string stream_key_;
};

}  // namespace redisctl
