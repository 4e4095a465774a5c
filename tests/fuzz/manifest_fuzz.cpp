// A backup's manifest, which anyone with access to the directory or bucket can write.
#include "backup_store/manifest.h"

#include <cstdint>
#include <cstdlib>
#include <string_view>

using namespace redisctl::backup;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
    const auto manifest = parse_manifest({reinterpret_cast<const char*>(data), size});
    if (!manifest) return 0;
    (void)manifest->contents();
    (void)manifest->total_bytes();
    (void)manifest->total_keys();
    (void)manifest_text(*manifest);
    // A restore opens these files, and retention deletes them.
    for (const Part& part : manifest->files())
        if (part.file.starts_with('/') || part.file.starts_with("../") || part.file.find("/../") != std::string::npos)
            std::abort();
    return 0;
}
