#include "backup/encryption.h"

#include "base/reasons.h"

#include <sodium.h>

namespace redisctl::backup {

namespace {

// magic, salt, the stream's header, then pieces of the text, each so much longer; the last one is marked as such.
constexpr std::string_view magic = "redisctl sealed 1\n";
constexpr size_t salt_size = crypto_pwhash_SALTBYTES;
constexpr size_t header_size = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr size_t sealed_piece = 64u << 10;
constexpr size_t longer = crypto_secretstream_xchacha20poly1305_ABYTES;
using Stream = crypto_secretstream_xchacha20poly1305_state;

unsigned char* bytes_of(std::string& text) {
    return reinterpret_cast<unsigned char*>(text.data());
}
const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

Result<Secret> key_of(const Secret& passphrase, std::string_view salt) {
    if (passphrase.empty()) return fail(ErrorCode::usage, "the passphrase is empty");
    if (::sodium_init() < 0) return fail(ErrorCode::internal, "libsodium does not work on this machine");
    std::string key(crypto_secretstream_xchacha20poly1305_KEYBYTES, '\0');
    const std::string_view words = passphrase.reveal();
    if (::crypto_pwhash(bytes_of(key), key.size(), words.data(), words.size(), bytes_of(salt),
                        crypto_pwhash_OPSLIMIT_MODERATE, crypto_pwhash_MEMLIMIT_MODERATE,
                        crypto_pwhash_ALG_ARGON2ID13) != 0)
        return fail(ErrorCode::internal, "there is too little memory to derive a key from the passphrase",
                    "it needs 256 MiB");
    return Secret(std::move(key));
}

Error damaged(std::string cause) {
    return {ErrorCode::io, "the file cannot be decrypted", std::move(cause), "use another copy of the file",
            reasons::damaged};
}

}  // namespace

Result<Encryptor> Encryptor::with(const Secret& passphrase) {
    if (::sodium_init() < 0) return fail(ErrorCode::internal, "libsodium does not work on this machine");
    std::string salt(salt_size, '\0');
    ::randombytes_buf(salt.data(), salt.size());
    TRY_ASSIGN(Secret key, key_of(passphrase, salt));
    return Encryptor(std::move(salt), std::move(key));
}

std::string Encryptor::close(std::string_view text) const {
    std::string sealed = std::string(magic) + salt_;
    std::string header(header_size, '\0');
    Stream stream;
    ::crypto_secretstream_xchacha20poly1305_init_push(&stream, bytes_of(header), bytes_of(key_.reveal()));
    sealed += header;
    do {
        const std::string_view next = text.substr(0, sealed_piece);
        text.remove_prefix(next.size());
        std::string closed(next.size() + longer, '\0');
        ::crypto_secretstream_xchacha20poly1305_push(&stream, bytes_of(closed), nullptr, bytes_of(next), next.size(),
                                                     nullptr, 0,
                                                     text.empty() ? crypto_secretstream_xchacha20poly1305_TAG_FINAL
                                                                  : crypto_secretstream_xchacha20poly1305_TAG_MESSAGE);
        sealed += closed;
    } while (!text.empty());
    return sealed;
}

Result<std::string> open_sealed(std::string_view sealed, const Secret& passphrase) {
    if (!sealed.starts_with(magic))
        return fail(Error{
            ErrorCode::io, "redisctl did not encrypt this file", "its first bytes are different", {}, "NOT_SEALED"});
    sealed.remove_prefix(magic.size());
    if (sealed.size() < salt_size + header_size + longer) return fail(damaged("the file is incomplete"));
    TRY_ASSIGN(const Secret key, key_of(passphrase, sealed.substr(0, salt_size)));
    sealed.remove_prefix(salt_size);
    Stream stream;
    if (::crypto_secretstream_xchacha20poly1305_init_pull(&stream, bytes_of(sealed.substr(0, header_size)),
                                                          bytes_of(key.reveal())) != 0)
        return fail(damaged("its header is damaged"));
    sealed.remove_prefix(header_size);
    std::string text;
    for (bool first = true; !sealed.empty(); first = false) {
        const std::string_view next = sealed.substr(0, sealed_piece + longer);
        sealed.remove_prefix(next.size());
        if (next.size() < longer) return fail(damaged("the file is incomplete"));
        std::string opened(next.size() - longer, '\0');
        unsigned char tag = 0;
        if (::crypto_secretstream_xchacha20poly1305_pull(&stream, bytes_of(opened), nullptr, &tag, bytes_of(next),
                                                         next.size(), nullptr, 0) != 0) {
            if (first)
                return fail(Error{ErrorCode::unauthenticated, "the file cannot be decrypted",
                                  "the passphrase is wrong, or the file is damaged",
                                  "use the passphrase of the backup: --passphrase-file FILE",
                                  reasons::wrong_passphrase});
            return fail(damaged("the file was changed"));
        }
        text += opened;
        const bool last = tag == crypto_secretstream_xchacha20poly1305_TAG_FINAL;
        if (last != sealed.empty())
            return fail(damaged(last ? "there is more data after its end" : "the file is incomplete"));
    }
    return text;
}

}  // namespace redisctl::backup
