apiVersion: v2
name: valkey
version: 1.1.0
description: Imitates the Valkey project's chart 1.x with Sentinel. The names, values, mounts and logins are that chart's; the scripts are ours.
