# The container image, from the source at the top of this repository:
#     docker build -f packaging/Dockerfile -t redisctl:1.1.0 .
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

# `restore aof` needs a server that is not older than the recording's, and Debian 12 has only Redis 7.0. The newest one
# is not enough: it saves streams in a format that older masters refuse.
FROM mambaorg/micromamba:2 AS servers
ARG REDIS=7.4
ARG NEWEST_REDIS=8.8
ARG VALKEY=9.1
USER root
RUN micromamba create -qy --override-channels -c conda-forge -p /opt/servers/redis "redis-server=$REDIS"
RUN micromamba create -qy --override-channels -c conda-forge -p /opt/servers/newest-redis "redis-server=$NEWEST_REDIS"
RUN micromamba create -qy --override-channels -c conda-forge -p /opt/servers/valkey "valkey-server=$VALKEY"
RUN find /opt/servers -mindepth 2 ! -type d ! -name '*-server' ! -name 'libssl.so*' ! -name 'libcrypto.so*' ! -name 'libstdc++.so*' ! -name 'libgcc_s.so*' ! -name 'libatomic.so*' -delete

# The default of Bitnami's chart, which conda-forge does not have.
FROM redis:8.2-bookworm AS redis-8.2

FROM debian:12-slim
COPY --from=servers /opt/servers /opt/servers
COPY --from=redis-8.2 /usr/local/bin/redis-server /opt/servers/redis-8.2/bin/
# The oldest first, because redisctl takes the first that is new enough.
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/servers/redis/bin:/opt/servers/redis-8.2/bin:/opt/servers/newest-redis/bin:/opt/servers/valkey/bin
COPY --from=build /packages/*.deb /tmp/packages/
# `cli` needs redis-cli, and `restore aof` needs redis-server.
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates redis-tools redis-server /tmp/packages/redisctl_*.deb && rm -rf /tmp/packages /var/lib/apt/lists/*
# Journals of changes. Mount a volume here, so that `resume` finds them after the pod is replaced.
RUN install -d -o 65532 -g 65532 /state
ENV XDG_STATE_HOME=/state
USER 65532:65532
ENTRYPOINT ["redisctl"]
