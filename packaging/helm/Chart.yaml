apiVersion: v2
name: redisctl
description: The guard, backups, recorder and exporter of redisctl, for Redis and Valkey instances
type: application
# Also the version of the program and the packages: CMake can read this file, and Helm can read no other.
version: &version 1.1.0
appVersion: *version
