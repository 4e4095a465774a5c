#include "backup_store/catalog_watch.h"

#include "base/reasons.h"
#include "base/text.h"
#include "output/messages.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <chrono>
#include <system_error>
#include <utility>

namespace redisctl::backup {

namespace {

constexpr Millis catalog_read_interval{60'000}, catalog_retry_interval{15'000}, catalog_read_timeout{60'000};
// Only a full read notices a file that was deleted from a finished recording, or a manifest of unchanged size.
constexpr Millis full_catalog_read_interval = std::chrono::hours(1);

}  // namespace

Result<void> require_all_manifests(const Catalog& catalog) {
    for (const auto& [name, error] : catalog.unreadable)
        if (error.reason != reasons::damaged) return fail(error);
    return {};
}

void CatalogWatch::poll() {
    if (!read_.valid()) {
        if (next_read_.passed()) start_read();
    } else if (read_.wait_for(Millis(0)) == std::future_status::ready) {
        finish_read();
    } else if (overdue_.passed()) {
        overdue_ = Deadline::never();
        publish(fail(ErrorCode::timeout, "the store has not answered within a minute", {},
                     "check that it is reachable from here: " + Hint("backup list", "--dir", directory_)));
    }
}

void CatalogWatch::start_read() {
    // A storage keeps its temporary credentials. After a failure, a new one reads the configuration again.
    const bool is_working = latest_ && latest_->has_value();
    auto store = is_working ? known_->store : nullptr;
    if (next_full_read_.passed()) {
        known_.reset();
        next_full_read_ = Deadline::after(full_catalog_read_interval);
    }
    auto read = [store, known = known_, directory = directory_,
                 environment = context_.environment()]() mutable -> Result<Catalog> {
        if (!store) {
            TRY_ASSIGN(store, storage::storage_for(directory, environment, nullptr));
        }
        return read_catalog(std::move(store), directory, known.get());
    };
    overdue_ = Deadline::after(catalog_read_timeout);
    try {
        read_ = std::async(std::launch::async, std::move(read));
    } catch (const std::system_error& error) {
        next_read_ = Deadline::after(catalog_retry_interval);
        publish(fail(ErrorCode::io, "no thread could be started", error.what(), "raise the limit of processes"));
    }
}

void CatalogWatch::finish_read() {
    Result<Catalog> catalog = read_.get();
    if (!catalog && catalog.error().code == ErrorCode::interrupted) return;
    const Result<void> complete = catalog ? require_all_manifests(*catalog) : fail(catalog.error());
    if (catalog) known_ = std::make_shared<const Catalog>(std::move(*catalog));
    next_read_ = Deadline::after(complete ? catalog_read_interval : catalog_retry_interval);
    publish(complete ? SharedCatalog(known_) : fail(complete.error()));
}

void CatalogWatch::publish(SharedCatalog result) {
    const bool was_failing = latest_ && !latest_->has_value();
    if (result && was_failing) context_.messages().note(fmt::format("{} can be read again", printable(directory_)));
    if (!result && !(was_failing && latest_->error().name() == result.error().name())) {
        Error error = result.error();
        error.cause = error.cause.empty() ? error.message : error.message + ": " + error.cause;
        error.message = fmt::format("the age of the backups in {} is unknown", printable(directory_));
        context_.messages().error(error);
    }
    latest_ = std::move(result);
}

}  // namespace redisctl::backup
