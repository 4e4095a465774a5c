// What the kernel knows about a TCP connection.
#pragma once

namespace redisctl::net {

// Whether sent data has been retransmitted repeatedly, and is still not acknowledged. False if it is unknown.
bool is_retransmitting(int fd);

}  // namespace redisctl::net
