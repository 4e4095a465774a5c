#include "base/text.h"
#include "storage/file.h"
#include "tests/support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <random>

using namespace redisctl;
using namespace redisctl::storage;

namespace {

// One file in memory, read in pieces of a given size.
struct MemoryFile final : Storage {
    MemoryFile(std::string text, size_t size) : content(std::move(text)), piece(size) {}
    Result<void> read(const std::string&, const Consumer& consume) override {
        for (size_t at = 0; at < content.size(); at += piece) TRY(consume(std::string_view(content).substr(at, piece)));
        return {};
    }
    Result<std::vector<Entry>> list(const std::string&) override { return fail(Error{}); }
    Result<std::unique_ptr<Upload>> create(const std::string&, const std::string&) override { return fail(Error{}); }
    Result<void> remove(const std::string&, const std::string&) override { return fail(Error{}); }
    Result<void> check_writable(const std::string&) override { return fail(Error{}); }

    std::string content;
    size_t piece;
};

struct Files {
    std::shared_ptr<Passphrase> passphrase(const std::string& text) const {
        REQUIRE(write_file(dir.path(), "passphrase-" + text, text));
        return std::make_shared<Passphrase>(dir.path() + "/passphrase-" + text);
    }

    std::string encoded(std::string_view text, const Encoding& encoding) const {
        FileWriter file(local_storage()->create(dir.path(), "file").value(), encoding);
        REQUIRE(file.write(text));
        const Digest digest = file.finish().value();
        REQUIRE(file.commit());
        std::string stored = local_storage()->read_text(dir.path() + "/file", 1u << 24).value();
        CHECK(digest == Digest{stored.size(), sha256_of(stored)});
        return stored;
    }

    // The content, or the name of the error.
    static std::string decoded(const std::string& stored, Passphrase& passphrase, size_t piece = 4096) {
        MemoryFile memory(stored, piece);
        std::string text;
        const FileRead file = read_file(memory, "", passphrase, [&](std::string_view bytes) {
                                  text += bytes;
                                  return Result<void>{};
                              }).value();
        CHECK(file.stored.sha256 == sha256_of(stored));
        return file.undecoded ? std::string(file.undecoded->name()) : text;
    }

    test::TempDir dir;
};

}  // namespace

TEST_CASE_FIXTURE(Files, "every encoding is read back in pieces of any size, and never when it is cut") {
    const auto key = passphrase("right");
    REQUIRE(key->new_key(SealVersion::data));
    std::mt19937 random(7);  // NOLINT(cert-msc32-c,cert-msc51-cpp,bugprone-random-generator-seed): repeatable
    for (const size_t size : {0, 1, 65535, 65536, 65537, 262144, 600'000}) {
        std::string text(size, 'x');
        for (size_t i = 0; i < size / 2; i++) text[size - 1 - i] = static_cast<char>(random());
        for (const Encoding& encoding : {Encoding{}, Encoding{true}, Encoding{false, key}, Encoding{true, key}}) {
            CAPTURE(size);
            CAPTURE(encoding.ending());
            const std::string stored = encoded(text, encoding);
            for (const size_t piece : {size_t{7}, 1 + size_t{random() % 100'000}, size_t{1} << 20})
                CHECK(decoded(stored, *key, piece) == text);
            if (encoding.ending().empty()) continue;
            const std::string cut = decoded(stored.substr(0, stored.size() - 1 - random() % 8), *key);
            CHECK((cut == "DAMAGED" || cut == "WRONG_PASSPHRASE"));
        }
    }
}

TEST_CASE_FIXTURE(Files, "what was changed, reordered or extended does not decrypt") {
    const auto key = passphrase("right");
    REQUIRE(key->new_key(SealVersion::data));
    const std::string text(100'000, 'x'), sealed = encoded(text, {false, key});
    CHECK(sealed.find("xxxxxxxx") == std::string::npos);
    CHECK(sealed != encoded(text, {false, key}));
    const size_t last = sealed.size() - (100'000 - 65536 + 17);
    std::string changed = sealed, newer = sealed;
    changed.back() ^= 1;
    newer[sealed_magic.size()] = '3';
    for (const std::string& bad : {sealed.substr(0, 30), sealed.substr(0, last), sealed.substr(0, last + 5),
                                   sealed + "x", sealed + sealed.substr(last), changed, newer})
        CHECK(decoded(bad, *key) == "DAMAGED");
    CHECK(decoded(sealed, *passphrase("wrong")) == "WRONG_PASSPHRASE");
    CHECK(decoded(sealed, *passphrase("")) == "USAGE");
    Passphrase none("");
    CHECK(decoded(sealed, none) == no_passphrase);
}

TEST_CASE_FIXTURE(Files, "a file of the first version still decrypts") {
    const auto text = local_storage()->read_text(REDISCTL_SOURCES "/tests/stored/settings-1.sealed.base64", 1u << 20);
    const std::string sealed = base64_decode(text.value()).value();
    CHECK(decoded(sealed, *passphrase("right")).find("\nmaxmemory 0\n") != std::string::npos);
}

TEST_CASE_FIXTURE(Files, "a local file exists whole or not at all") {
    const std::string directory = dir.path() + "/new";
    {
        const auto file = local_storage()->create(directory, "set/a.rdb").value();
        CHECK(file->write("abc"));
        CHECK(file->finish());
        CHECK(is_unfinished(local_storage()->list(directory + "/set").value().at(0).name));
        CHECK(!std::filesystem::exists(directory + "/set/a.rdb"));
    }
    CHECK(std::filesystem::is_empty(directory));
    REQUIRE(write_file(directory, "set/a.rdb", "abc"));
    CHECK(local_storage()->read_text(directory + "/set/a.rdb", 3).value() == "abc");
    CHECK(!local_storage()->read_text(directory + "/set/a.rdb", 2));
    CHECK(local_storage()->remove(directory, "set/a.rdb"));
    CHECK(std::filesystem::is_empty(directory));
}
