#include "cli/settings.h"

#include <array>

namespace redisctl::cli {

std::span<const Setting> environment_settings() {
    static constexpr std::array<Setting, 14> settings{{
        {"KUBECONFIG", "Kubeconfigs to read, separated by colons."},
        {"KUBERC",
         "kubectl's preferences, whose policy on credential plugins applies; ~/.kube/kuberc by default, or off."},
        {"REDISCLI_AUTH",
         "Redis password, if no flag or Secret provides one; used only with --host or --sentinel, or when exactly one "
         "instance is selected. With -A, a named system gets it only through its key password-env."},
        {"REDISCTL_CONFIG", "Path of the file that defines named systems; same as --config."},
        {"REDISCTL_READ_ONLY",
         "If set to anything but 0, redisctl makes no changes, deletes no backups, and sends only reads with exec; dry "
         "runs still work. Clients of forward can still write. --read-only does the same for one run."},
        {"NO_COLOR", "If set to a non-empty value, disables colors unless --color always is given."},
        {"HTTPS_PROXY", "Proxy for the API server (HTTP_PROXY for http://), if the kubeconfig names none."},
        {"NO_PROXY", "Hosts that are reached without a proxy, separated by commas."},
        {"XDG_CONFIG_HOME", "Directory that contains redisctl/config.yaml; ~/.config by default."},
        {"XDG_STATE_HOME",
         "Directory for journals and locks; ~/.local/state by default. In a container, mount a volume here."},
        {"XDG_CACHE_HOME", "Directory of the shell completion cache; ~/.cache by default."},
        {"TMPDIR", "Directory for the private copy of the backup during a restore; /tmp by default."},
        {"REDISCTL_S3_SSE",
         "Server-side encryption to request for backups in S3: `AES256`, `aws:kms` or `aws:kms:dsse`."},
        {"AWS_PROFILE",
         "AWS profile for `--dir s3://BUCKET`. This and the other AWS CLI variables set the credentials and the "
         "endpoint."},
    }};
    return settings;
}

std::span<const Setting> files() {
    static constexpr std::array<Setting, 8> all{{
        {"~/.config/redisctl/config.yaml", "Your named systems."},
        {"~/.local/state/redisctl/ops/OPERATION.jsonl",
         "Journal of a change. `resume`, `abort`, `history` and `report` read it."},
        {"~/.local/state/redisctl/ops/OPERATION-lost-NODE.resp",
         "Divergent writes of a demoted master. `restore aof FILE --replay` replays them."},
        {"~/.local/state/redisctl/ops/INSTANCE-ID.rdb",
         "All data of a demoted master, if its divergent writes could not be extracted. `restore rdb --only-missing` "
         "adds its missing keys."},
        {"~/.local/state/redisctl/journal-index",
         "Index of the finished journals, rebuilt if it is missing. Each change deletes journals older than 90 days, "
         "except the newest 100, those with saved data, and those of `migrate` and `password`."},
        {"~/.local/state/redisctl/locks",
         "Lock files for changes on plain hosts. In Kubernetes, a Lease is used instead."},
        {"~/.local/state/redisctl/drills", "Drill reports."},
        {"~/.cache/redisctl/names", "Names cached for shell completion, kept for ten seconds."},
    }};
    return all;
}

}  // namespace redisctl::cli
