# The container image, from the source at the top of this repository:
#     docker build -f packaging/Dockerfile -t redisctl:1.1.0 .
ARG REDIS=7.4
ARG NEWEST_REDIS=8.12
ARG VALKEY=9.2
FROM debian:12 AS build
COPY . /src
WORKDIR /src
# Debian's compiler and CMake are too old.
COPY --from=mambaorg/micromamba:2 /bin/micromamba /usr/local/bin/
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates dpkg-dev file && packaging/toolchain /opt/toolchain
ENV PATH=/opt/toolchain/bin:$PATH
RUN tests/install build
RUN cmake --preset release -DREDISCTL_TESTS=OFF
RUN cmake --build --preset release --parallel "$(nproc)"
RUN cd build/release && cpack -G DEB -B /packages

# `restore aof` needs a server that is not older than the recording's. The newest one is not enough: it saves streams in
# a format that older masters refuse. Redis 8.2 is the default of Bitnami's chart.
FROM redis:7.0 AS redis-7.0
FROM redis:$REDIS AS redis
FROM redis:8.2 AS redis-8.2
FROM redis:$NEWEST_REDIS AS newest-redis
FROM valkey/valkey:$VALKEY AS valkey

# The newest servers are built for Debian 13.
FROM debian:13-slim
COPY --from=redis-7.0 /usr/local/bin/redis-server /opt/servers/redis-7.0/bin/
COPY --from=redis /usr/local/bin/redis-server /opt/servers/redis/bin/
COPY --from=redis-8.2 /usr/local/bin/redis-server /opt/servers/redis-8.2/bin/
COPY --from=newest-redis /usr/local/bin/redis-server /opt/servers/newest-redis/bin/
COPY --from=valkey /usr/local/bin/valkey-server /opt/servers/valkey/bin/
# The oldest first, because redisctl takes the first that is new enough.
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/servers/redis-7.0/bin:/opt/servers/redis/bin:/opt/servers/redis-8.2/bin:/opt/servers/newest-redis/bin:/opt/servers/valkey/bin
COPY --from=build /packages/*.deb /tmp/packages/
# `cli` needs redis-cli, and the servers need these libraries.
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates redis-tools libssl3t64 libstdc++6 libsystemd0 libzstd1 /tmp/packages/redisctl_*.deb && rm -rf /tmp/packages /var/lib/apt/lists/*
RUN for server in /opt/servers/*/bin/*; do "$server" --version || exit; done
# Journals of changes. Mount a volume here, so that `resume` finds them after the pod is replaced.
RUN install -d -o 65532 -g 65532 /state
ENV XDG_STATE_HOME=/state
USER 65532:65532
ENTRYPOINT ["redisctl"]
