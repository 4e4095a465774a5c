#include "storage/encryption.h"

#include "base/input_text.h"
#include "base/reasons.h"

#include <fmt/core.h>

#include <sodium.h>

namespace redisctl::storage {

namespace {

constexpr size_t first_line_bytes = sealed_magic.size() + 2,
                 preamble_bytes = first_line_bytes + crypto_pwhash_SALTBYTES;
constexpr size_t stream_header_bytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr size_t message_bytes = 64u << 10, message_overhead = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr unsigned char final_tag = crypto_secretstream_xchacha20poly1305_TAG_FINAL;
using SecretStream = crypto_secretstream_xchacha20poly1305_state;

unsigned char* sodium_bytes(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* sodium_bytes(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

Result<void> not_decrypted(const char* why) {
    return fail(
        Error{ErrorCode::io, "the file cannot be decrypted", why, "use another copy of the file", reasons::damaged});
}

// Cuts a stream into messages. A full one is held back until more bytes follow, because the last one is special.
class MessageStage : public Stage {
  public:
    Result<void> write(std::string_view bytes) final {
        while (!bytes.empty()) {
            if (pending_.size() == next_size()) {
                TRY(process(pending_, false));
                pending_.clear();
            }
            const std::string_view taken = bytes.substr(0, next_size() - pending_.size());
            pending_ += taken;
            bytes.remove_prefix(taken.size());
        }
        return {};
    }
    Result<void> finish() final { return process(pending_, true); }

  private:
    virtual size_t next_size() const = 0;
    virtual Result<void> process(std::string_view message, bool is_last) = 0;

    std::string pending_;
};

class Encryptor final : public MessageStage {
  public:
    Encryptor(std::string preamble, const Secret& key, Consumer out)
        : head_(std::move(preamble)), out_(std::move(out)) {
        head_.resize(preamble_bytes + stream_header_bytes);
        ::crypto_secretstream_xchacha20poly1305_init_push(&stream_, sodium_bytes(head_) + preamble_bytes,
                                                          sodium_bytes(key.reveal()));
    }

  private:
    size_t next_size() const override { return message_bytes; }

    Result<void> process(std::string_view message, bool is_last) override {
        if (!head_.empty()) TRY(out_(std::exchange(head_, {})));
        sealed_.resize(message.size() + message_overhead);
        ::crypto_secretstream_xchacha20poly1305_push(&stream_, sodium_bytes(sealed_), nullptr, sodium_bytes(message),
                                                     message.size(), nullptr, 0, is_last ? final_tag : 0);
        return out_(sealed_);
    }

    std::string head_, sealed_;
    Consumer out_;
    SecretStream stream_{};
};

}  // namespace

class Passphrase::Decryptor final : public MessageStage {
  public:
    Decryptor(Passphrase& passphrase, Consumer out) : passphrase_(passphrase), out_(std::move(out)) {}

  private:
    size_t next_size() const override {
        return has_header_ ? message_bytes + message_overhead : preamble_bytes + stream_header_bytes;
    }

    Result<void> process(std::string_view message, bool is_last) override {
        if (is_last && (!has_header_ || message.size() < message_overhead))
            return not_decrypted("the file is incomplete");
        if (!std::exchange(has_header_, true)) return read_header(message);
        plain_.resize(message.size() - message_overhead);
        unsigned char tag = 0;
        if (::crypto_secretstream_xchacha20poly1305_pull(&stream_, sodium_bytes(plain_), nullptr, &tag,
                                                         sodium_bytes(message), message.size(), nullptr, 0) != 0) {
            if (key_is_right_) return not_decrypted("the file was modified or truncated");
            return fail(Error{ErrorCode::unauthenticated, "the file cannot be decrypted",
                              "the passphrase is wrong, or the file is damaged",
                              "use the passphrase of the backup: --passphrase-file FILE", reasons::wrong_passphrase});
        }
        key_is_right_ = true;
        if ((tag == final_tag) != is_last)
            return not_decrypted(is_last ? "the file is incomplete"
                                         : "there is extra data after the end of the encrypted stream");
        return out_(plain_);
    }

    Result<void> read_header(std::string_view header) {
        TRY(passphrase_.derive_key(header.substr(0, preamble_bytes)));
        ::crypto_secretstream_xchacha20poly1305_init_pull(&stream_, sodium_bytes(header) + preamble_bytes,
                                                          sodium_bytes(passphrase_.key_.reveal()));
        return {};
    }

    Passphrase& passphrase_;
    Consumer out_;
    SecretStream stream_{};
    std::string plain_;
    bool has_header_ = false, key_is_right_ = false;
};

Result<void> Passphrase::derive_key(std::string_view preamble) {
    if (preamble == preamble_) return {};
    const auto version = static_cast<SealVersion>(preamble[sealed_magic.size()]);
    if ((version != SealVersion::settings && version != SealVersion::data) || preamble[first_line_bytes - 1] != '\n')
        return not_decrypted("it is damaged, or was encrypted by a newer version of redisctl");
    if (file_.empty())
        return fail(Error{
            ErrorCode::usage, "the file is encrypted", {}, Hint::again("--passphrase-file", "FILE"), no_passphrase});
    if (!text_) {
        TRY_ASSIGN(std::string text, text_of_file(file_));
        text_.emplace(without_line_end(std::move(text)));
    }
    if (text_->empty()) return fail(ErrorCode::usage, "the passphrase is empty");
    const size_t mebibytes = version == SealVersion::data ? 32 : 256, passes = version == SealVersion::data ? 24 : 3;
    std::string key(crypto_secretstream_xchacha20poly1305_KEYBYTES, '\0');
    if (::sodium_init() < 0 || ::crypto_pwhash(sodium_bytes(key), key.size(), text_->reveal().data(),
                                               text_->reveal().size(), sodium_bytes(preamble) + first_line_bytes,
                                               passes, mebibytes << 20, crypto_pwhash_ALG_ARGON2ID13) != 0)
        return fail(ErrorCode::internal, "not enough memory to derive a key from the passphrase",
                    fmt::format("key derivation needs {} MiB", mebibytes));
    key_ = Secret(std::move(key));
    preamble_ = preamble;
    return {};
}

Result<void> Passphrase::new_key(SealVersion version) {
    if (::sodium_init() < 0) return fail(ErrorCode::internal, "libsodium does not work on this machine");
    std::string salt(crypto_pwhash_SALTBYTES, '\0');
    ::randombytes_buf(salt.data(), salt.size());
    return derive_key(fmt::format("{}{}\n{}", sealed_magic, static_cast<char>(version), salt));
}

std::unique_ptr<Stage> Passphrase::encryptor(Consumer out) const {
    return std::make_unique<Encryptor>(preamble_, key_, std::move(out));
}

std::unique_ptr<Stage> Passphrase::decryptor(Consumer out) {
    return std::make_unique<Decryptor>(*this, std::move(out));
}

}  // namespace redisctl::storage
