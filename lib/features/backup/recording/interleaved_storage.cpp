#include "backup/recording/interleaved_storage.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace redisctl::backup {

namespace {

class InterleavedUpload final : public storage::Upload {
  public:
    InterleavedUpload(std::unique_ptr<storage::Upload> upload, std::function<void()> meanwhile)
        : upload_(std::move(upload)), meanwhile_(std::move(meanwhile)) {}

    Result<void> write(std::string_view bytes) override {
        meanwhile_();
        return upload_->write(bytes);
    }
    Result<void> finish() override { return upload_->finish(); }
    Result<void> commit() override { return upload_->commit(); }
    void expect_size(uint64_t bytes) override { upload_->expect_size(bytes); }
    void conserve_memory() override { upload_->conserve_memory(); }

  private:
    std::unique_ptr<storage::Upload> upload_;
    std::function<void()> meanwhile_;
};

class InterleavedStorage final : public storage::Storage {
  public:
    InterleavedStorage(std::shared_ptr<storage::Storage> store, std::function<void()> meanwhile)
        : store_(std::move(store)), meanwhile_(std::move(meanwhile)) {}

    Result<std::vector<storage::Entry>> list(const std::string& directory) override { return store_->list(directory); }

    Result<void> read(const std::string& path, const storage::Consumer& consume) override {
        return store_->read(path, [&](std::string_view bytes) {
            meanwhile_();
            return consume(bytes);
        });
    }

    Result<std::unique_ptr<storage::Upload>> create(const std::string& directory, const std::string& name) override {
        TRY_ASSIGN(auto upload, store_->create(directory, name));
        return std::make_unique<InterleavedUpload>(std::move(upload), meanwhile_);
    }

    Result<void> remove(const std::string& directory, const std::string& name) override {
        meanwhile_();
        return store_->remove(directory, name);
    }

    Result<void> check_writable(const std::string& directory) override { return store_->check_writable(directory); }

  private:
    std::shared_ptr<storage::Storage> store_;
    std::function<void()> meanwhile_;
};

}  // namespace

std::shared_ptr<storage::Storage> interleaved(std::shared_ptr<storage::Storage> store,
                                              std::function<void()> meanwhile) {
    return std::make_shared<InterleavedStorage>(std::move(store), std::move(meanwhile));
}

}  // namespace redisctl::backup
