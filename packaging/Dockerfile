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

# `restore aof` needs a server that is not older than the recording's, and Debian 12 has only Redis 7.0. The newest one
# is not enough: it saves streams in a format that older masters refuse. Redis 8.2 is the default of Bitnami's chart.
FROM redis:$REDIS-bookworm AS redis
FROM redis:8.2-bookworm AS redis-8.2
FROM redis:$NEWEST_REDIS AS newest-redis
FROM valkey/valkey:$VALKEY AS valkey

# The newest servers are built for Debian 13, and the package for Debian 12. So each gets its own libraries and loader.
FROM debian:13-slim AS newest
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends libssl3t64 libstdc++6 libsystemd0 libzstd1
COPY --from=newest-redis /usr/local/bin/redis-server /opt/servers/newest-redis/lib/
COPY --from=valkey /usr/local/bin/valkey-server /opt/servers/valkey/lib/
RUN set -e; for server in /opt/servers/*/lib/*-server; do \
      lib=${server%/*} script=${server%/lib/*}/bin/${server##*/}; \
      cp $(ldd $server | grep -o '/[^ ]*') $lib; \
      mkdir ${script%/*}; \
      printf '#!/bin/sh\nexec %s --library-path %s %s "$@"\n' $lib/ld-linux* $lib $server >$script; \
      chmod 755 $script; \
    done

FROM debian:12-slim
COPY --from=redis /usr/local/bin/redis-server /opt/servers/redis/bin/
COPY --from=redis-8.2 /usr/local/bin/redis-server /opt/servers/redis-8.2/bin/
COPY --from=newest /opt/servers /opt/servers
# The oldest first, because redisctl takes the first that is new enough.
ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/opt/servers/redis/bin:/opt/servers/redis-8.2/bin:/opt/servers/newest-redis/bin:/opt/servers/valkey/bin
COPY --from=build /packages/*.deb /tmp/packages/
# `cli` needs redis-cli, and `restore aof` needs redis-server.
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates redis-tools redis-server /tmp/packages/redisctl_*.deb && rm -rf /tmp/packages /var/lib/apt/lists/*
RUN find /opt/servers -path '*/bin/*' | while read -r server; do $server --version || exit; done
# Journals of changes. Mount a volume here, so that `resume` finds them after the pod is replaced.
RUN install -d -o 65532 -g 65532 /state
ENV XDG_STATE_HOME=/state
USER 65532:65532
ENTRYPOINT ["redisctl"]
