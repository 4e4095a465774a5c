# fish completion of redisctl; written by `redisctl completion fish`.
function __redisctl_offers
    set -l typed (commandline -opc)
    set -l token (commandline -ct)
    set -l flag (string match -r -- '^--[^=]*=' "$token")
    set -l lines (redisctl __complete_for_kubectl $typed[2..] "$token" 2>/dev/null)
    set -l directive "$lines[-1]"
    set -e lines[-1]
    test "$directive" = :0; and set -a lines (__fish_complete_path (string replace -r -- '^--[^=]*=' '' "$token"))
    string join \n -- "$flag"$lines
end
complete -c redisctl -f -a '(__redisctl_offers)'
