apiVersion: v2
name: redisctl
description: The guard, backups, recorder and exporter of redisctl, for one Redis or Valkey instance
type: application
version: 0.1.0
appVersion: 0.1.0
