# A template of the krew manifest. Publish the tarball that packaging/release builds, and then replace RELEASE_URL with its
# address, and RELEASE_SHA256 with its checksum from SHA256SUMS.
# Try it with: kubectl krew install --manifest=redisctl.yaml --archive=redisctl-VERSION-linux-amd64.tar.gz
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: redisctl
spec:
  version: v1.1.0
  shortDescription: Inspect and change Redis replication
  description: |
    Shows the master, the replicas, their lag and any problems of a Redis or Valkey instance. Switches the master without
    losing an acknowledged write, and repairs broken replication.
  caveats: |
    Needs glibc 2.36 or later. For completion put kubectl_complete-redisctl,
    which is in the tarball's bin/, in your PATH.
  platforms:
  - selector:
      matchLabels:
        os: linux
        arch: amd64
    uri: RELEASE_URL
    sha256: RELEASE_SHA256
    files:
    - from: redisctl-*/bin/*
      to: bin
    - from: redisctl-*/lib/*
      to: lib
    bin: bin/redisctl
