#include "net/tcp_state.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace redisctl::net {

bool is_retransmitting([[maybe_unused]] int fd) {
#ifdef __linux__
    // Probes of a full receive window are counted elsewhere, and one lost packet is usual.
    tcp_info info{};
    socklen_t size = sizeof(info);
    return ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 && info.tcpi_retransmits >= 2;
#else
    return false;
#endif
}

}  // namespace redisctl::net
