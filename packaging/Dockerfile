# The container image, from the source at the top of this repository:
#     docker build -f packaging/Dockerfile -t redisctl:0.1.0 .
FROM debian:12 AS build
COPY . /src
WORKDIR /src
RUN tests/install build
RUN cmake --preset release -DREDISCTL_TESTS=OFF
RUN cmake --build --preset release --parallel "$(nproc)"
RUN cd build/release && cpack -G DEB -B /packages

FROM debian:12-slim
COPY --from=build /packages/*.deb /tmp/packages/
# `cli` needs redis-cli, and `restore aof` needs redis-server.
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates redis-tools redis-server /tmp/packages/redisctl_*.deb && rm -rf /tmp/packages /var/lib/apt/lists/*
# Journals of changes. Mount a volume here, so that `resume` finds them after the pod is replaced.
RUN install -d -o 65532 -g 65532 /state
ENV XDG_STATE_HOME=/state
USER 65532:65532
ENTRYPOINT ["redisctl"]
