image: {registry: docker.io, repository: valkey/valkey, tag: "", pullPolicy: IfNotPresent}
auth: {usersExistingSecret: ""}
persistence: {size: "", storageClass: ""}
extraConfig: ""
sentinel: {existingSecret: "", passwordKey: ""}
