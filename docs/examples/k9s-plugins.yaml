# Add these to ~/.config/k9s/plugins.yaml. They act on the selected pod.
plugins:
  redisctl-doctor:
    shortCut: Shift-D
    description: Redis doctor
    scopes: [pods]
    command: sh
    args: [-c, 'redisctl doctor --context "$1" -n "$2" --color always 2>&1 | less -R', sh, $CONTEXT, $NAMESPACE]
  redisctl-cli:
    shortCut: Shift-K
    description: Redis prompt
    scopes: [pods]
    dangerous: true
    command: redisctl
    args: [cli, --context, $CONTEXT, -n, $NAMESPACE, --node, $NAME]
