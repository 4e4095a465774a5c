// Preloaded into a server, this sets its start time back by 90 days: the clock is behind until it begins to serve.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int is_serving;

int epoll_wait(int descriptor, void* events, int count, int timeout) {
    is_serving = 1;
    return syscall(SYS_epoll_pwait, descriptor, events, count, timeout, 0L, 8L);
}

time_t time(time_t* result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (!is_serving) now.tv_sec -= 90 * 86400;
    if (result) *result = now.tv_sec;
    return now.tv_sec;
}
