// Opens one connection to one node: dials, and sends the login with the first requests in one write. An address that
// redisctl has discovered on plain hosts must first answer a PING as Redis. The owner handles everything later.
#pragma once

#include "fleet/dialer.h"
#include "fleet/keyring.h"
#include "fleet/node.h"
#include "redis/connection.h"

#include <memory>
#include <optional>
#include <span>
#include <string>

namespace redisctl::fleet {

class CommandTrace;

class Line {
  public:
    // The node is read until the login is sent. The owner is woken whenever pump() could go on, and outlives the line.
    // `login`: instead of the keyring's.
    Line(const Node& node, Dialer& dialer, Keyring& keyring, std::string client_name, Deadline connect_deadline,
         net::Task& owner, std::optional<redis::Login> login = {});
    ~Line();
    Line(const Line&) = delete;
    Line& operator=(const Line&) = delete;

    // Goes as far as it can without waiting: opens, sends `questions` behind the login, then moves bytes both ways.
    // Errors: the keyring's, the dialer's, and the connection's; what came before is in `in` all the same.
    Result<void> pump(std::span<const redis::Request> questions = {});
    void close() { stream_.reset(); }
    // While this is on, closing the socket or the death of the process resets the connection. After an ordinary close
    // the kernel would go on retransmitting what was sent.
    void reset_on_close(bool on);

    bool connected() const { return stream_ && stream_->connected(); }
    // Whether a port-forward is still being opened. A TLS handshake through an open one waits for the server instead.
    bool awaits_tunnel() const;
    // Whether the password's Secret is still being read.
    bool awaits_password() const { return connected() && !connection_ && !probe_; }
    bool encrypted() const { return encrypted_; }
    net::Interest interest() const { return stream_ && !denial_ ? stream_->interest(!out.empty()) : net::Interest{}; }
    Deadline connect_deadline() const { return connect_deadline_; }
    // Once that has passed without a connection.
    Error not_connected_in_time() const;
    // For as long as questions and answers alternate.
    std::optional<redis::Connection>& connection() { return connection_; }
    const std::optional<redis::Connection>& connection() const { return connection_; }

    std::string out, in;

  private:
    struct Probe {
        redis::Login login;
        redis::Decoder decoder = {};
    };

    Result<void> begin_login(std::span<const redis::Request> questions);
    Result<void> read_probe(std::span<const redis::Request> questions);
    void log_in(std::optional<redis::Login> login, std::span<const redis::Request> questions);
    Result<void> transfer();
    Result<void> pump_traced();
    Error explain_login_error(Error error) const;

    const Node& node_;
    Dialer& dialer_;
    Keyring& keyring_;
    std::string client_name_;
    Deadline connect_deadline_;
    net::Task& owner_;
    std::optional<redis::Login> login_;
    std::unique_ptr<net::Stream> stream_;
    std::optional<Probe> probe_;  // while the login waits for the reply to PING
    std::optional<redis::Connection> connection_;
    std::unique_ptr<CommandTrace> trace_;  // only with -vv
    std::optional<Error> denial_;          // of the port-forward, until the Secret's answer has come too
    bool encrypted_ = false, resets_ = false;
};

}  // namespace redisctl::fleet
