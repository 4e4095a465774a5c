#include "cli/flags.h"

#include "model/system_traits.h"

namespace redisctl::cli {

namespace {

std::vector<std::string> names_of_systems() {
    std::vector<std::string> names;
    for (const model::SystemTraits& one : model::known_systems()) names.emplace_back(one.name);
    return names;
}

}  // namespace

std::vector<FlagGroup> shared_flags(TypedFlags& typed, Uses uses, Group group) {
    std::vector<FlagGroup> groups;
    const Option config{"--config", "FILE", "File of named systems (default: ~/.config/redisctl/config.yaml)",
                        &typed.config};
    if (uses == Uses::target) {
        groups.push_back(
            {"Target",
             {{"-n,--namespace", "NAMESPACE", "Namespace to search (default: the current context's)", &typed.ns},
              {"-A,--all-namespaces", "", "Search all namespaces; reports also include the named systems",
               &typed.all_namespaces},
              {"-l,--selector", "SELECTOR", "Select pods by labels, as in kubectl: key=value,key2!=value",
               &typed.selector},
              {"--instance", "INSTANCE", "Select this instance or named system; with --host, set the instance's name",
               &typed.instance},
              {"--node", "NODE", "Select this node (repeatable)", &typed.nodes},
              {"--host", "HOST[:PORT]", "Redis server or Unix socket (repeatable); discovers its master and replicas",
               &typed.hosts},
              {"--sentinel", "HOST[:PORT]", "Sentinel address (repeatable); discovers the nodes and other Sentinels",
               &typed.sentinels},
              {"--master-name", "NAME", "Name of the master in Sentinel, if it monitors several", &typed.master_name},
              {"--ignore", "CODE", "Ignore findings with this code (repeatable)", &typed.ignored},
              {"--deployment-type,--system", "TYPE", "Skip detection, and assume this chart or operator", &typed.system,
               names_of_systems()},
              config,
              {"--read-only", "", "Refuse every change, as $REDISCTL_READ_ONLY does", &typed.read_only}}});
        groups.push_back(
            {"Kubernetes",
             {{"--context", "CONTEXT", "Kubeconfig context to use", &typed.context},
              {"--kubeconfig", "FILE", "Kubeconfig to read (default: $KUBECONFIG or ~/.kube/config)",
               &typed.kubeconfig},
              {"--as", "USER", "User to impersonate", &typed.as},
              {"--as-group", "GROUP", "Group to impersonate, with --as (repeatable)", &typed.as_groups},
              {"--request-timeout", "DURATION",
               "Timeout per API request (default: 10s); plain numbers are seconds, 0 disables it",
               &typed.request_timeout},
              {"--tls-server-name", "NAME", "Name to verify in the API server's certificate", &typed.tls_server_name},
              {"--insecure-skip-tls-verify", "", "Do not verify the API server's certificate",
               &typed.insecure_skip_tls_verify},
              {"--via",
               "ROUTE",
               "Route to pods; auto: direct inside the cluster, port-forward outside",
               &typed.via,
               {"auto", "port-forward", "direct"}}}});
        groups.push_back(
            {"Connection",
             {{"--tls", "", "Use TLS to Redis; the next five flags imply it (default: as the pod shows)", &typed.tls},
              {"--cacert", "FILE", "CA certificates to verify Redis with", &typed.cacert},
              {"--cert", "FILE", "Client certificate, with --key", &typed.cert},
              {"--key", "FILE", "Key of the client certificate, with --cert", &typed.key},
              {"--sni", "NAME", "Server name to send (SNI) and to verify in Redis' certificate", &typed.sni},
              {"--insecure", "", "Do not verify Redis' certificate", &typed.insecure},
              {"--timeout", "DURATION", "Timeout of the whole command: 500ms, 5s, 2m (default: 10s)",
               &typed.timeout}}});
        groups.push_back(
            {"Passwords (default: the Secret referenced by the pod, or $REDISCLI_AUTH)",
             {{"--user", "NAME", "Redis ACL user", &typed.redis.user},
              {"--password-file", "FILE", "Read Redis' password from a file", &typed.redis.file},
              {"--password-env", "VARIABLE", "Read Redis' password from this environment variable",
               &typed.redis.variable},
              {"--to-password-file", "FILE", "Read the password of a migration's target, or a fallback, from a file",
               &typed.redis.to_file},
              {"--to-user", "NAME", "ACL user of that password (default: --user)", &typed.redis.to_user},
              {"--password-stdin", "", "Read Redis' password from stdin", &typed.redis.from_stdin},
              {"--password-secret", "NAME:KEY", "Read Redis' password from this Secret", &typed.redis.secret},
              {"--sentinel-user", "NAME", "Sentinel ACL user", &typed.sentinel.user},
              {"--sentinel-password-file", "FILE", "Read Sentinel's password from a file", &typed.sentinel.file},
              {"--sentinel-password-stdin", "", "Read Sentinel's password from stdin", &typed.sentinel.from_stdin},
              {"--sentinel-password-secret", "NAME:KEY", "Read Sentinel's password from this Secret",
               &typed.sentinel.secret},
              {"--to-sentinel-password-file", "FILE",
               "Read the password of the target's Sentinels, or a fallback, from a file", &typed.sentinel.to_file},
              {"--to-sentinel-user", "NAME", "ACL user of that password (default: --sentinel-user)",
               &typed.sentinel.to_user}}});
    }
    std::vector<Option> answer;
    if (uses != Uses::target) answer.push_back(config);
    if (uses != Uses::nothing) {
        answer.push_back({"-o,--output",
                          "FORMAT",
                          "Output format; also jsonpath=… and custom-columns=…, as in kubectl",
                          &typed.format,
                          {"table", "wide", "json", "yaml", "name", "result", "jsonpath=", "custom-columns="}});
        answer.push_back({"--json", "", "Same as -o json", &typed.json});
        answer.push_back({"--no-headers", "", "Print rows without headers; findings go to stderr", &typed.no_headers});
    }
    if (group == Group::judge)
        answer.push_back({"--fail-on",
                          "SEVERITY",
                          "Exit 1 on findings of this severity or worse (default: critical)",
                          &typed.fail_on,
                          {"warning", "critical"}});
    answer.push_back({"--color",
                      "WHEN",
                      "Use colors; auto: on a terminal, unless $NO_COLOR is set",
                      &typed.color,
                      {"auto", "always", "never"}});
    answer.push_back({"-q,--quiet", "", "Print only errors on stderr, no notes", &typed.quiet});
    answer.push_back(
        {"-v,--verbose", "", "Print every check, command and finding; -vv also traces requests", &typed.verbose});
    answer.push_back({"-h,--help", "", "Show this help", &typed.help});
    groups.push_back({kOutputFlags, std::move(answer)});
    return groups;
}

std::vector<Option> all_options(std::vector<Option> own, TypedFlags& typed, Uses uses, Group group) {
    for (const FlagGroup& shared : shared_flags(typed, uses, group))
        own.insert(own.end(), shared.options.begin(), shared.options.end());
    return own;
}

}  // namespace redisctl::cli
