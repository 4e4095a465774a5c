// Bytes of a peer or a file → what an RDB holds, in two ways of cutting them: the same facts, or the same error.
#include "redis/rdb_hash_converter.h"
#include "redis/rdb_reader.h"
#include "redis/rdb_stream_converter.h"
#include "redis/rdb_types.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

using namespace redisctl;
using namespace redisctl::redis;

namespace {

Result<RdbFacts> read(std::string_view bytes, size_t piece, RdbVisitor* visitor = nullptr) {
    RdbReader reader(visitor);
    for (size_t at = 0; at < bytes.size(); at += piece) TRY(reader.feed(bytes.substr(at, piece)));
    return reader.finish();
}

// A converted value has exactly the layout of its new type.
void check_layout(uint8_t type, const std::string& value) {
    const std::string header = type == rdb_type::valkey_expiring_hash ? "VALKEY080" : "REDIS0012";
    const std::string file = header + static_cast<char>(type) + "\1k" + value + '\xff' + std::string(8, '\0');
    const Result<RdbFacts> facts = read(file, file.size());
    if (!facts || facts->keys() != 1) std::abort();
}

void convert(uint8_t type, std::string_view value) {
    if (is_newer_stream(type)) {
        StreamConverter stream(type);
        for (size_t at = 0; at < value.size(); at += 7) stream.feed(value.substr(at, 7));
        if (const Result<StreamTail> tail = stream.finish(1))
            check_layout(rdb_type::stream, std::string(value.substr(0, stream.unchanged_bytes())) + tail->bytes);
    }
    if (!is_expiring_hash(type)) return;
    for (const uint8_t to : {rdb_type::valkey_expiring_hash, rdb_type::expiring_hash}) {
        HashConverter hash(type, to, 1);
        const Result<std::string> converted = hash.feed(value).and_then([&] { return hash.finish(); });
        if (converted && !converted->empty()) check_layout(to, *converted);
    }
}

// Values have an end, and none is longer than all bytes.
struct Counting : RdbVisitor {
    uint64_t keys = 0, ended = 0, bytes = 0;
    uint8_t type = 0;
    std::string held;

    Result<void> key(const RdbKey& key) override {
        keys++;
        type = key.type;
        held.clear();
        return {};
    }
    Result<void> value(std::string_view more) override {
        bytes += more.size();
        held += more;
        return {};
    }
    Result<void> value_ends() override {
        ended++;
        convert(type, held);
        return {};
    }
    Result<void> function(std::string_view) override { return {}; }
};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(data), size);
    const Result<RdbFacts> whole = read(bytes, std::max<size_t>(size, 1)), pieces = read(bytes, 3);
    if (whole.has_value() != pieces.has_value()) std::abort();
    if (whole ? *whole != *pieces : whole.error().message != pieces.error().message) std::abort();
    if (whole && (whole->keys() > size || whole->functions > size)) std::abort();
    // Names and libraries are read with a visitor only, and may be what is broken.
    Counting counting;
    const Result<RdbFacts> heard = read(bytes, 5, &counting);
    if (heard && (!whole || *heard != *whole)) std::abort();
    if (heard && heard->not_counted.empty() && (counting.keys != heard->keys() || counting.ended != counting.keys)) std::abort();
    if (counting.bytes > size) std::abort();
    return 0;
}
