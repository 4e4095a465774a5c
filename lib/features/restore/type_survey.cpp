#include "restore/type_survey.h"

#include "redis/rdb_types.h"
#include "restore/backup_file.h"

namespace redisctl {

void TypeSurvey::begin(const redis::RdbKey& key) {
    SurveyedKeys& keys = types_.keys[key.type];
    if (keys.count++ == 0) keys.first = key_text(key.name, key.database);
    if (key.is_blessed && types_.blessed.count++ == 0) types_.blessed.first = key_text(key.name, key.database);
    if (!redis::is_newer_stream(key.type)) return;
    stream_.emplace(key.type);
    stream_key_ = key_text(key.name, key.database);
}

void TypeSurvey::finish() {
    if (!stream_) return;
    const Result<redis::StreamTail> tail = stream_->finish(0);
    stream_.reset();
    if (!tail) {
        types_.has_unreadable_stream = true;
        return;
    }
    const auto count_in = [&](SurveyedKeys& keys) {
        if (keys.count++ == 0) keys.first = stream_key_;
    };
    if (tail->released_entries > 0) count_in(types_.with_released_entries);
    if (tail->idempotent_ids > 0) count_in(types_.with_producers);
}

}  // namespace redisctl
