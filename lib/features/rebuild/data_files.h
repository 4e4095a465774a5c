// Where a crashed server keeps its files, and the scripts that measure, move, delete or repair them. Pure.
#pragma once

#include "base/result.h"
#include "kube/temporary/ephemeral_container.h"
#include "model/instance_state.h"

#include <cstdint>
#include <string>
#include <vector>

namespace redisctl::rebuild {

struct DataFiles {
    std::string container, volume;
    std::string directory;                // as the server sees it
    std::string volume_path;              // the same directory, from the root of the volume
    bool outlives_pod = false;            // the volume is a PVC or a host path
    std::vector<std::string> names = {};  // those that other nodes use, then the usual ones
    std::string claim = {};               // the PVC, if the volume is one
};

// The crashed server cannot be asked, so the directory is `given`, or that of the other nodes, or /data, or the only
// PVC. Errors: refused, if it is on no volume.
Result<DataFiles> locate_data_files(const InstanceState& state, const fleet::Node& node, const std::string& given);

// The directory below the data directory that receives the original files.
std::string aside_directory(const std::string& operation);

enum class FileAction : uint8_t {
    set_aside,  // moves the files, so that the server starts empty
    discard,    // deletes the files in `names`, and moves any other AOF or RDB
    repair,     // keeps the originals, and replaces them by a copy that redis-check-aof has cut at the damage
};

// Changes nothing. The last line of its output has the free space, and the sizes of the AOF and the RDB, in KiB.
kube::EphemeralContainer measuring_container(const fleet::Node& node, const DataFiles& files,
                                             const std::string& operation);

// The last line of its output says what it has done, or why it has failed.
kube::EphemeralContainer file_container(const fleet::Node& node, const DataFiles& files, FileAction action,
                                        const std::string& operation);

}  // namespace redisctl::rebuild
