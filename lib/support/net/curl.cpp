#include "net/curl.h"

#include "base/reasons.h"
#include "net/parsed_credentials.h"
#include "net/user_agent.h"

#include <curl/curl.h>
#include <fmt/core.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <initializer_list>

namespace redisctl::net {

namespace {

template <class T>
void set(void* easy, CURLoption option, T value) {
    curl_easy_setopt(static_cast<CURL*>(easy), option, value);
}

void set_blob(void* easy, CURLoption option, std::string_view pem) {
    // Copied: a credential plugin may bring another one before this handshake has begun.
    curl_blob blob{const_cast<char*>(pem.data()), pem.size(), CURL_BLOB_COPY};
    curl_easy_setopt(static_cast<CURL*>(easy), option, &blob);
}

void* make_share(std::initializer_list<curl_lock_data> what) {
    CURLSH* share = curl_share_init();
    for (const curl_lock_data data : what) curl_share_setopt(share, CURLSHOPT_SHARE, data);
    return share;
}

// libcurl 7.88 sometimes leaves a received HTTP/2 response in its buffers until the request times out, and the first
// releases of version 8 stall on request bodies (curl issues 11426 and 11485).
bool has_reliable_http2() {
    return curl_version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(8, 5, 0);
}

struct Parts {
    std::string scheme, host, port, rest;
};

// scheme://host:port/rest, of a URL that kube/login/config or the dialer made.
Parts take_apart(const std::string& url) {
    Parts parts;
    CURLU* handle = curl_url();
    if (curl_url_set(handle, CURLUPART_URL, url.c_str(), 0) == CURLUE_OK) {
        auto get = [&](CURLUPart part, unsigned flags) {
            char* text = nullptr;
            std::string result = curl_url_get(handle, part, &text, flags) == CURLUE_OK ? text : "";
            curl_free(text);
            return result;
        };
        parts = {get(CURLUPART_SCHEME, 0), get(CURLUPART_HOST, 0), get(CURLUPART_PORT, CURLU_DEFAULT_PORT),
                 get(CURLUPART_PATH, 0)};
        if (std::string query = get(CURLUPART_QUERY, 0); !query.empty()) parts.rest += "?" + query;
    }
    curl_url_cleanup(handle);
    return parts;
}

// The query is left out, because it can hold tokens.
std::string traced_request(const TransferOptions& options, const Parts& url, const std::string& peer) {
    if (options.connect_only) return "connect " + peer;
    if (!options.traces_path && options.signature == nullptr) return options.method + " " + peer;
    const bool is_watch = url.rest.find("watch=1") != std::string::npos;
    return (is_watch ? "WATCH" : options.method) + " " + url.rest.substr(0, url.rest.find('?'));
}

CURLcode install_credentials(CURL* /*easy*/, void* ssl_context, void* credentials) {
    return static_cast<ParsedCredentials*>(credentials)->install(ssl_context) ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

}  // namespace

Curl::Curl() {
    curl_global_init(CURL_GLOBAL_DEFAULT);
    multi_ = curl_multi_init();
    request_share_ = make_share({CURL_LOCK_DATA_SSL_SESSION, CURL_LOCK_DATA_DNS, CURL_LOCK_DATA_CONNECT});
    connect_share_ = make_share({CURL_LOCK_DATA_SSL_SESSION, CURL_LOCK_DATA_DNS});
}

Curl::~Curl() {
    curl_multi_cleanup(static_cast<CURLM*>(multi_));
    curl_share_cleanup(static_cast<CURLSH*>(request_share_));
    curl_share_cleanup(static_cast<CURLSH*>(connect_share_));
}

void Curl::perform() {
    // The limit includes the connections in use, and with HTTP/1.1 each watch or request occupies one.
    constexpr long idle_connections = 16;
    curl_multi_setopt(static_cast<CURLM*>(multi_), CURLMOPT_MAXCONNECTS, requests_ + idle_connections);
    int running = 0, left = 0;
    curl_multi_perform(static_cast<CURLM*>(multi_), &running);
    while (CURLMsg* message = curl_multi_info_read(static_cast<CURLM*>(multi_), &left)) {
        if (message->msg != CURLMSG_DONE) continue;
        char* transfer = nullptr;
        curl_easy_getinfo(message->easy_handle, CURLINFO_PRIVATE, &transfer);
        reinterpret_cast<Transfer*>(transfer)->finish(message->data.result);
    }
}

void Curl::wait(std::vector<Ready>& sockets, int interrupt_fd, Millis at_most) {
    std::vector<curl_waitfd> fds;
    fds.reserve(sockets.size() + 1);
    for (const Ready& socket : sockets) {
        short events = 0;
        if (socket.interest.read) events |= CURL_WAIT_POLLIN;
        if (socket.interest.write) events |= CURL_WAIT_POLLOUT;
        fds.push_back({socket.interest.fd, events, 0});
    }
    if (interrupt_fd >= 0) fds.push_back({interrupt_fd, CURL_WAIT_POLLIN, 0});
    int ready = 0;
    curl_multi_poll(static_cast<CURLM*>(multi_), fds.data(), static_cast<unsigned>(fds.size()),
                    static_cast<int>(at_most.count()), &ready);
    for (size_t i = 0; i < sockets.size(); i++) sockets[i].ready = fds[i].revents != 0;
}

std::string Curl::version() {
    return curl_version_info(CURLVERSION_NOW)->version;
}

Transfer::Transfer(Loop& loop, const TransferOptions& options, Task* owner)
    : loop_(loop),
      owner_(owner),
      connect_only_(options.connect_only),
      tls_(options.tls != nullptr),
      wake_on_body_(options.wake_on_body) {
    Curl& curl = loop.curl();
    easy_ = curl_easy_init();
    const Parts url = take_apart(options.url);
    peer_ = options.unix_socket.empty() ? url.host + ":" + url.port : options.unix_socket;
    if (!options.unix_socket.empty()) set(easy_, CURLOPT_UNIX_SOCKET_PATH, options.unix_socket.c_str());
    if (trace::is_enabled()) span_.begin(traced_request(options, url, peer_));
    set(easy_, CURLOPT_PRIVATE, this);
    set(easy_, CURLOPT_NOSIGNAL, 1L);
    set(easy_, CURLOPT_USERAGENT, user_agent().c_str());
    set(easy_, CURLOPT_ERRORBUFFER, error_text_);
    set(easy_, CURLOPT_SHARE, connect_only_ ? curl.connect_share_ : curl.request_share_);
    set(easy_, CURLOPT_TCP_KEEPALIVE, 1L);
    if (options.resolves_anew) set(easy_, CURLOPT_DNS_CACHE_TIMEOUT, 0L);
    if (!options.resumes_tls_session) set(easy_, CURLOPT_SSL_SESSIONID_CACHE, 0L);
    if (!options.connect_deadline.is_never())
        set(easy_, CURLOPT_CONNECTTIMEOUT_MS,
            static_cast<long>(std::max(Millis(1), options.connect_deadline.left()).count()));
    set(easy_, CURLOPT_PROXY, options.proxy.c_str());
    if (!options.proxy.empty()) {
        set(easy_, CURLOPT_NOPROXY, "");
        const Parts proxy = take_apart(options.proxy);
        through_ = fmt::format(" through the proxy {}:{}", proxy.host, proxy.port);
        proxy_source_ = options.proxy_source;
    }

    std::string target = options.url;
    auto* headers = static_cast<curl_slist*>(nullptr);
    for (const std::string& header : options.headers) headers = curl_slist_append(headers, header.c_str());
    if (!options.authorization.empty())
        headers = curl_slist_append(headers, fmt::format("Authorization: {}", options.authorization).c_str());
    if (options.tls) {
        const TlsOptions& tls = *options.tls;
        if (!tls.server_name.empty() && tls.server_name != url.host) {
            // curl takes SNI and the name to verify from the URL's host, so the URL carries that name and CONNECT_TO
            // the real address.
            target = fmt::format("{}://{}:{}{}", url.scheme, tls.server_name, url.port, url.rest);
            connect_to_ = curl_slist_append(
                nullptr, fmt::format("{}:{}:{}:{}", tls.server_name, url.port, url.host, url.port).c_str());
            set(easy_, CURLOPT_CONNECT_TO, static_cast<curl_slist*>(connect_to_));
            headers = curl_slist_append(headers, fmt::format("Host: {}:{}", url.host, url.port).c_str());
        }
        set_certificates(options);
        if (tls.insecure) {
            set(easy_, CURLOPT_SSL_VERIFYPEER, 0L);
            set(easy_, CURLOPT_SSL_VERIFYHOST, 0L);
        }
    }
    header_list_ = headers;
    set(easy_, CURLOPT_URL, target.c_str());
    if (headers) set(easy_, CURLOPT_HTTPHEADER, headers);
    // A WebSocket needs HTTP/1.1, and the server would choose HTTP/2 if it were offered.
    const bool offers_http2 = !connect_only_ && !options.bulk && has_reliable_http2();
    set(easy_, CURLOPT_HTTP_VERSION, static_cast<long>(offers_http2 ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_1_1));
    if (offers_http2) set(easy_, CURLOPT_PIPEWAIT, 1L);  // requests that start together share one connection
    if (connect_only_) {
        set(easy_, CURLOPT_CONNECT_ONLY, 1L);
        set(easy_, CURLOPT_FRESH_CONNECT, 1L);
        set(easy_, CURLOPT_HTTPPROXYTUNNEL, 1L);
    } else {
        set(easy_, CURLOPT_WRITEFUNCTION, &Transfer::take_answer);
        set(easy_, CURLOPT_WRITEDATA, this);
        if (options.method != "GET") send_body(options);
        if (options.compressed) set(easy_, CURLOPT_ACCEPT_ENCODING, "gzip");
        if (options.bulk) tune_for_bulk();
    }
    if (const AwsSignature* signature = options.signature) {
        set(easy_, CURLOPT_AWS_SIGV4, fmt::format("aws:amz:{}:{}", signature->region, signature->service).c_str());
        set(easy_, CURLOPT_USERNAME, signature->key_id.c_str());
        set(easy_, CURLOPT_PASSWORD, std::string(signature->secret.reveal()).c_str());
    }
    set(easy_, CURLOPT_QUICK_EXIT, 1L);  // a resolver that does not answer shall not hold us at the end
    if (!connect_only_) curl.requests_++;
    curl_multi_add_handle(static_cast<CURLM*>(curl.multi_), static_cast<CURL*>(easy_));
}

std::shared_ptr<ParsedCredentials> Curl::parsed_credentials(const TlsOptions& tls) {
    constexpr size_t most_kept = 4;
    const char* backend = curl_version_info(CURLVERSION_NOW)->ssl_version;
    if (backend == nullptr || !ParsedCredentials::works_with(backend)) return nullptr;
    for (const auto& known : credentials_)
        if (known->was_parsed_from(tls)) return known;
    std::shared_ptr<ParsedCredentials> parsed = ParsedCredentials::parse(tls);
    if (parsed) credentials_.push_back(parsed);
    if (credentials_.size() > most_kept) credentials_.erase(credentials_.begin());
    return parsed;
}

void Transfer::set_certificates(const TransferOptions& options) {
    const TlsOptions& tls = *options.tls;
    // libcurl would also install them in the connection to an HTTPS proxy.
    if (options.proxy.empty()) credentials_ = loop_.curl().parsed_credentials(tls);
    if (credentials_) {
        set(easy_, CURLOPT_SSL_CTX_FUNCTION, install_credentials);
        set(easy_, CURLOPT_SSL_CTX_DATA, credentials_.get());
        set(easy_, CURLOPT_CAINFO, static_cast<char*>(nullptr));
        // libcurl reuses a connection or a TLS session if the options match, and ignores the callback in that. A path
        // that cannot exist keeps different credentials apart.
        set(easy_, CURLOPT_CAPATH, fmt::format("/dev/null/{}", credentials_->id()).c_str());
        return;
    }
    if (!tls.ca_pem.empty()) {
        set_blob(easy_, CURLOPT_CAINFO_BLOB, tls.ca_pem);
        set(easy_, CURLOPT_CAPATH, static_cast<char*>(nullptr));  // the named CA replaces the system's
    }
    if (!tls.cert_pem.empty()) {
        set_blob(easy_, CURLOPT_SSLCERT_BLOB, tls.cert_pem);
        set_blob(easy_, CURLOPT_SSLKEY_BLOB, tls.key_pem.reveal());
    }
}

std::string Transfer::traced_result() const {
    if (!result_) return std::string(result_.error().name());
    if (status() != 0) return std::to_string(status());
    return finished_ ? "ok" : "no reply";
}

Transfer::~Transfer() {
    span_.end(traced_result());
    if (!connect_only_ && !finished_) loop_.curl().requests_--;
    curl_multi_remove_handle(static_cast<CURLM*>(loop_.curl().multi_), static_cast<CURL*>(easy_));
    curl_easy_cleanup(static_cast<CURL*>(easy_));
    curl_slist_free_all(static_cast<curl_slist*>(header_list_));
    curl_slist_free_all(static_cast<curl_slist*>(connect_to_));
}

void Transfer::finish(int code) {
    finished_ = true;
    if (!connect_only_) loop_.curl().requests_--;
    if (code != CURLE_OK) {
        result_ = fail(explain(code));
    } else if (connect_only_) {
        curl_socket_t fd = CURL_SOCKET_BAD;
        curl_easy_getinfo(static_cast<CURL*>(easy_), CURLINFO_ACTIVESOCKET, &fd);
        fd_ = fd;
    }
    span_.end(traced_result());
    if (owner_) loop_.wake(*owner_);
}

void Transfer::send_body(const TransferOptions& options) {
    request_body_ = options.body;
    set(easy_, CURLOPT_POST, 1L);
    set(easy_, CURLOPT_CUSTOMREQUEST, options.method.c_str());
    set(easy_, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_body_.size()));
    // By a function that cannot be rewound: libcurl then gives up (CURLE_SEND_FAIL_REWIND) where it would send again.
    set(easy_, CURLOPT_READFUNCTION, &Transfer::give_body);
    set(easy_, CURLOPT_READDATA, this);
}

void Transfer::tune_for_bulk() {
    constexpr long buffer_bytes = 512L << 10;
    // libcurl sends one buffer in each turn of the loop.
    set(easy_, CURLOPT_UPLOAD_BUFFERSIZE, buffer_bytes);
    set(easy_, CURLOPT_BUFFERSIZE, buffer_bytes);
    set(easy_, CURLOPT_LOW_SPEED_LIMIT, 1L);
    set(easy_, CURLOPT_LOW_SPEED_TIME, 60L);
}

size_t Transfer::give_body(char* data, size_t size, size_t count, void* transfer) {
    auto& self = *static_cast<Transfer*>(transfer);
    const size_t given = self.request_body_.copy(data, size * count, self.body_sent_);
    self.body_sent_ += given;
    return given;
}

size_t Transfer::take_answer(char* data, size_t size, size_t count, void* transfer) {
    auto& self = *static_cast<Transfer*>(transfer);
    if (self.body_.size() + size * count > max_body_bytes) return 0;  // ends the transfer with CURLE_WRITE_ERROR
    self.body_.append(data, size * count);
    if (self.wake_on_body_ && self.owner_) self.loop_.wake(*self.owner_);
    return size * count;
}

int Transfer::status() const {
    long status = 0;
    curl_easy_getinfo(static_cast<CURL*>(easy_), CURLINFO_RESPONSE_CODE, &status);
    return static_cast<int>(status);
}

std::string Transfer::header(const char* name) const {
    curl_header* found = nullptr;
    const CURLHcode code = curl_easy_header(static_cast<CURL*>(easy_), name, 0, CURLH_HEADER, -1, &found);
    return code == CURLHE_OK ? found->value : "";
}

Error Transfer::explain(int code) const {
    Error error = explain_way(code);
    if (through_.empty() || code == CURLE_WRITE_ERROR) return error;
    error.message += through_;
    error.cause += (error.cause.empty() ? "" : "; ") + fmt::format("the proxy is set by {}", proxy_source_);
    return error;
}

Error Transfer::explain_way(int code) const {
    long system_error = 0;
    curl_easy_getinfo(static_cast<CURL*>(easy_), CURLINFO_OS_ERRNO, &system_error);
    const char* said = error_text_[0] ? error_text_ : curl_easy_strerror(static_cast<CURLcode>(code));
    if (code == CURLE_COULDNT_CONNECT && system_error) said = std::strerror(static_cast<int>(system_error));
    const std::string tls_hint = tls_ ? "check that the server is running, and that it is a TLS port" : "";
    switch (code) {
        case CURLE_OPERATION_TIMEDOUT:
            return {ErrorCode::timeout, fmt::format("timed out connecting to {}", peer_), said, tls_hint, {}};
        case CURLE_COULDNT_RESOLVE_HOST:
            return {ErrorCode::unreachable, fmt::format("cannot resolve {}", peer_), said, {}, "DNS"};
        case CURLE_COULDNT_RESOLVE_PROXY:
            return {ErrorCode::unreachable, fmt::format("cannot connect to {}", peer_), said, {}, "DNS"};
        case CURLE_PEER_FAILED_VERIFICATION:
        case CURLE_SSL_CACERT_BADFILE:
        case CURLE_SSL_ISSUER_ERROR:
            return {ErrorCode::unreachable, fmt::format("the certificate of {} is not trusted", peer_), said,
                    "check the CA, the server's name and the expiry date", reasons::certificate};
        case CURLE_SSL_CONNECT_ERROR:
        case CURLE_SSL_CIPHER:
            return {ErrorCode::unreachable,
                    fmt::format("the TLS handshake with {} failed", peer_),
                    said,
                    "check that it is a TLS port; the server may also need a client certificate",
                    reasons::tls,
                    true};
        case CURLE_SSL_CERTPROBLEM:
            return {
                ErrorCode::usage, "the client certificate or its key cannot be used", said, {}, "CLIENT_CERTIFICATE"};
        case CURLE_WRITE_ERROR:
            return {ErrorCode::protocol, fmt::format("the response from {} is too large", peer_), said, {}, {}};
        case CURLE_WEIRD_SERVER_REPLY:
        case CURLE_UNSUPPORTED_PROTOCOL:
        case CURLE_BAD_CONTENT_ENCODING:
        case CURLE_HTTP2:
        case CURLE_HTTP2_STREAM:
            return {ErrorCode::protocol, fmt::format("{} did not send a valid HTTP response", peer_), said, {}, {}};
        default:
            break;
    }
    // A refusal is ECONNREFUSED. A reset means that the peer accepted the connection, and closed it before we noticed.
    const bool was_accepted = code == CURLE_COULDNT_CONNECT && system_error == ECONNRESET;
    const char* reason = was_accepted ? reasons::closed : "";
    return {ErrorCode::unreachable, fmt::format("cannot connect to {}", peer_), said, {}, reason};
}

bool Transfer::sent() const {
    curl_off_t after = 0;
    curl_easy_getinfo(static_cast<CURL*>(easy_), CURLINFO_PRETRANSFER_TIME_T, &after);
    return after > 0;
}

std::optional<int64_t> Transfer::retry_after_seconds() const {
    curl_off_t seconds = 0;
    curl_easy_getinfo(static_cast<CURL*>(easy_), CURLINFO_RETRY_AFTER, &seconds);
    if (seconds <= 0) return std::nullopt;
    return seconds;
}

Error Transfer::broken(std::string message, int code) const {
    // The text is of the last failure, where libcurl had more to say than the code does: the peer's TLS alert, for one.
    const std::string said = error_text_[0]     ? error_text_
                             : code == CURLE_OK ? "end of stream"
                                                : curl_easy_strerror(static_cast<CURLcode>(code));
    return {ErrorCode::unreachable, std::move(message), said,
            tls_ ? "the server may need a client certificate (--cert, --key)" : "",
            tls_ && code != CURLE_OK ? reasons::tls : reasons::closed};
}

Result<size_t> Transfer::send(std::string_view bytes) {
    size_t sent = 0;
    const CURLcode code = curl_easy_send(static_cast<CURL*>(easy_), bytes.data(), bytes.size(), &sent);
    if (code == CURLE_OK || code == CURLE_AGAIN) return sent;
    return fail(broken(fmt::format("the connection to {} was lost", peer_), code));
}

Result<size_t> Transfer::receive(char* buffer, size_t size) {
    size_t received = 0;
    const CURLcode code = curl_easy_recv(static_cast<CURL*>(easy_), buffer, size, &received);
    if (code == CURLE_AGAIN) return 0;
    if (code == CURLE_OK && received > 0) return received;
    return fail(broken(fmt::format("the connection to {} was closed", peer_), code));
}

}  // namespace redisctl::net
