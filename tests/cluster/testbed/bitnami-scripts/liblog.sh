# What the start scripts of Bitnami's chart call, as far as they call it.
info() { echo "$*" >&2; }
warn() { echo "warning: $*" >&2; }
error() { echo "error: $*" >&2; }
debug() { :; }
