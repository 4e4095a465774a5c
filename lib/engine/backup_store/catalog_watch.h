// Keeps the catalog of a directory current for a process that must never wait for the store.
#pragma once

#include "backup_store/catalog.h"
#include "base/result.h"
#include "base/time.h"
#include "session/context.h"

#include <future>
#include <memory>
#include <optional>
#include <string>

namespace redisctl::backup {

using SharedCatalog = Result<std::shared_ptr<const Catalog>>;

// Fails if a manifest could not be read, because that backup may be the newest. A damaged one is known to be useless.
Result<void> require_all_manifests(const Catalog& catalog);

// Reads once a minute, in a thread with its own storage and loop. It logs when the store fails, and when it recovers.
// The destructor waits for a running read, which a signal ends.
class CatalogWatch {
  public:
    CatalogWatch(Context& context, std::string directory) : context_(context), directory_(std::move(directory)) {}

    // Takes the result of a finished read, and starts the next one if it is due. Never waits.
    void poll();
    // Absent until the first read has ended. A read that takes too long is an error until it ends.
    const std::optional<SharedCatalog>& latest() const { return latest_; }

  private:
    void start_read();
    void finish_read();
    void publish(SharedCatalog result);

    Context& context_;
    const std::string directory_;
    std::future<Result<Catalog>> read_;
    Deadline next_read_ = Deadline(TimePoint()), next_full_read_ = Deadline(TimePoint()), overdue_ = Deadline::never();
    std::shared_ptr<const Catalog> known_;  // outlasts a failure, so that the recovery reads only what is new
    std::optional<SharedCatalog> latest_;
};

}  // namespace redisctl::backup
