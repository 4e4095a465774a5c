// How a long-running command follows rotated passwords and certificates.
#include "base/input_text.h"
#include "fleet/keyring.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

namespace redisctl::fleet {

namespace {

// Empty if it cannot be read. A pipe has its contents only once, and opening it again could block.
std::string reread_credential_file(const std::string& path) {
    std::error_code ignored;
    if (!std::filesystem::is_regular_file(path, ignored)) return {};
    return text_of_file(path).value_or("");
}

// A file is empty for a moment while it is rewritten.
template <class Value>
bool update_credential(Value& value, Value fresh) {
    if (fresh.empty() || fresh == value) return false;
    value = std::move(fresh);
    return true;
}

bool has_same_credentials(const kube::SecretObject& one, const kube::SecretObject& other) {
    return one.data == other.data;
}

bool has_same_credentials(const kube::FailoverSpec& one, const kube::FailoverSpec& other) {
    return one.auth_secret == other.auth_secret;
}

// "Not found" is an answer: an instance without a password has no Secret.
bool is_failed_read(const kube::Fetch& fetch) {
    return fetch.done() && !fetch.result() && fetch.result().error().code != ErrorCode::not_found;
}

}  // namespace

template <class Object>
bool Keyring::reload_objects(std::map<ObjectKey, Fetched<Object>>& known, Deadline deadline) {
    std::map<ObjectKey, Fetched<Object>> fresh;
    for (const auto& [key, lookup] : known)
        if (lookup.fetch->done()) start_reading(key, fresh[key]);

    bool has_changed = false;
    for (auto& [key, lookup] : fresh) {
        const kube::Fetch& fetch = *lookup.fetch;
        (void)std::get<kube::Client*>(key)->loop().run([&] { return fetch.done(); }, deadline);
        if (!fetch.done() || is_failed_read(fetch)) continue;
        Fetched<Object>& old = known.at(key);
        const bool is_different = fetch.result() && !has_same_credentials(old.object, lookup.object);
        if (!is_different && !is_failed_read(*old.fetch)) continue;
        old = std::move(lookup);
        has_changed = true;
    }
    return has_changed;
}

bool Keyring::reload_files() {
    bool has_changed = false;
    for (GivenLogin* flags : {&redis_, &sentinel_}) {
        Secret password(without_line_end(reread_credential_file(flags->password_file)));
        if (flags->password) has_changed |= update_credential(*flags->password, std::move(password));
    }
    has_changed |= update_credential(tls_.options.ca_pem, reread_credential_file(tls_.ca_file));
    has_changed |= update_credential(tls_.options.cert_pem, reread_credential_file(tls_.cert_file));
    has_changed |= update_credential(tls_.options.key_pem, Secret(reread_credential_file(tls_.key_file)));
    return has_changed;
}

bool Keyring::reload(Deadline deadline) {
    std::erase_if(searches_, [](const auto& search) { return search.second.exhausted; });
    std::erase_if(readings_, [](const auto& reading) { return reading.second.exhausted; });
    bool has_changed = reload_files();
    has_changed |= reload_objects(secrets_, deadline);
    has_changed |= reload_objects(failovers_, deadline);
    if (!has_changed) return false;
    readings_.clear();
    for (const auto& [node, offered] : offered_) previous_.insert_or_assign(node, PreviousLogin{offered});
    return true;
}

bool Keyring::has_failed_read() const {
    return std::ranges::any_of(secrets_, [](const auto& secret) { return is_failed_read(*secret.second.fetch); });
}

}  // namespace redisctl::fleet
