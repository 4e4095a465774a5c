#include "commands/status/reach_job.h"

#include "base/interrupt.h"
#include "base/text.h"
#include "changes/plan/journal.h"
#include "kube/json_fields.h"
#include "kube/own_objects.h"
#include "kube/request.h"
#include "kube/temporary/helper_job.h"
#include "kube/temporary/helper_run.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

namespace redisctl {

namespace {

using nlohmann::json;

constexpr const kube::Resource& jobs = kube::helper_jobs;
constexpr Millis job_round{10'000}, job_looks_again{300}, job_removed_in{10'000};
constexpr int64_t job_gone_after_seconds = 15;

// Takes USE HOST PORT for each target. Prints one line per reply, because a termination message holds 4,096 bytes.
// The client gets the flags of harden/hook_settings.sh, so that the result does not depend on its version.
constexpr const char* script = R"sh(cli=redis-cli
command -v $cli >/dev/null || cli=valkey-cli
flags='--raw --no-auth-warning'
usage=$($cli --help 2>&1)
case $usage in *' -2 '*) flags="$flags -2";; esac
case $usage in *--no-verify-hostname*) flags="$flags --no-verify-hostname";; esac
ask() {
  host=$1 port=$2 tls=$3 password=$4; shift 4
  unset REDISCLI_AUTH VALKEYCLI_AUTH VALKEYCLI_USER
  [ -z "$password" ] || export REDISCLI_AUTH="$password" VALKEYCLI_AUTH="$password"
  out=$(printf %s "$CA" | timeout 5 $cli -h "$host" -p "$port" $flags $tls "$@" 3<&0 </dev/null 2>&1)
  case $? in 124|143) out="timed out";; esac
  printf %s "$out" | tr '\r\n' '  ' | cut -c1-180
}
if [ -n "$CERTIFICATE" ]; then
  umask 077
  files=$(mktemp -d)
  printf %s "$CERTIFICATE" >"$files/crt"
  printf %s "$CERTIFICATE_KEY" >"$files/key"
  shown="--cert $files/crt --key $files/key"
  case $REDIS_TLS in --tls*) REDIS_TLS="$REDIS_TLS $shown";; esac
  case $SENTINEL_TLS in --tls*) SENTINEL_TLS="$SENTINEL_TLS $shown";; esac
fi
while [ $# -gt 0 ]; do
  if [ "$1" = sentinel ]; then
    said=$(ask "$2" "$3" "$SENTINEL_TLS" "$SENTINEL_PASSWORD" SENTINEL get-master-addr-by-name "$MASTER_NAME")
    case $said in
      *' '*[!0-9]*|'') ;;
      *' '*) said="$said => $(ask "${said% *}" "${said#* }" "$REDIS_TLS" "$REDIS_PASSWORD" ROLE)";;
    esac
  else
    said=$(ask "$2" "$3" "$REDIS_TLS" "$REDIS_PASSWORD" ROLE)
  fi
  echo "$said"
  shift 3
done >/dev/termination-log
)sh";

json from_secret(const char* variable, const std::string& secret, const char* key) {
    return {{"name", variable}, {"valueFrom", {{"secretKeyRef", {{"name", secret}, {"key", key}}}}}};
}

json job_of(const ReachRequest& request, const std::string& name, const std::string& operation, Deadline deadline) {
    // The CA comes through a pipe, because the pod may have no writable directory.
    const char* tls_flags = request.ca.empty() ? "--tls --insecure" : "--tls --cacert /dev/fd/3";
    const auto client_flags = [&](bool uses_tls, const std::string& user) {
        return std::string(uses_tls ? tls_flags : "") + (user.empty() ? "" : " --user " + user);
    };
    kube::HelperJob job{name, "reach", operation};
    for (const std::string& label : request.labels)
        job.labels[label.substr(0, label.find('='))] = label.substr(label.find('=') + 1);
    job.seconds = std::chrono::duration_cast<std::chrono::seconds>(deadline.left()).count() + 1;
    job.gone_after_seconds = job_gone_after_seconds;
    job.model = request.model;
    job.in_other_namespace = request.in_other_namespace;
    json command = json::array({"sh", "-c", script, "sh"});
    for (const clients::ReachTarget& target : request.targets)
        for (const std::string& word :
             {std::string(target.use), target.address.host, std::to_string(target.address.port)})
            command.push_back(word);
    json env =
        json::array({{{"name", "REDIS_TLS"}, {"value", client_flags(request.tls, request.user)}},
                     {{"name", "SENTINEL_TLS"}, {"value", client_flags(request.sentinel_tls, request.sentinel_user)}},
                     {{"name", "MASTER_NAME"}, {"value", request.master_name}}});
    if (!request.ca.empty()) env.push_back(from_secret("CA", name, "ca"));
    if (!request.password.empty()) env.push_back(from_secret("REDIS_PASSWORD", name, "redis"));
    if (!request.sentinel_password.empty()) env.push_back(from_secret("SENTINEL_PASSWORD", name, "sentinel"));
    if (!request.certificate.empty()) {
        env.push_back(from_secret("CERTIFICATE", name, "certificate"));
        env.push_back(from_secret("CERTIFICATE_KEY", name, "certificate-key"));
    }
    return kube::helper_job(job, {{"name", "client"},
                                  {"image", request.image},
                                  {"command", std::move(command)},
                                  {"env", std::move(env)},
                                  {"terminationMessagePolicy", "FallbackToLogsOnError"}});
}

Error would_become_endpoint(const ReachRequest& request, const kube::Service& service) {
    Hint without_labels("reach", "--from-namespace", request.ns);
    for (const std::string& label : request.labels)
        if (!service.selector.contains(label.substr(0, label.find('='))))
            without_labels = without_labels.with("--label", label);
    const Hint debug = Hint::kubectl("debug", "-n", request.ns, "-it", "POD", "--image=" + request.image, "--", "sh");
    return {ErrorCode::refused, fmt::format("the test client would receive traffic of Service {}", service.meta.name),
            "the Service selects its labels, and has publishNotReadyAddresses",
            fmt::format("test without those labels: {}\nor run redis-cli in a pod of the application: {}",
                        without_labels, debug),
            "WOULD_RECEIVE_TRAFFIC"};
}

// The pod is never Ready, which does not keep it out of a Service that publishes unready pods.
Result<void> check_selecting_services(Context& context, const ReachRequest& request, const json& job) {
    if (request.labels.empty()) return {};
    const auto listing = kube::list_services(*context.client(), request.ns);
    const auto services = kube::await(*context.client(), *listing, Deadline::after(job_round));
    if (!services) {
        // Earlier versions of the Role redisctl-reach lack this permission, and must still work.
        if (services.error().code != ErrorCode::forbidden) return fail(services.error());
        context.messages().note(
            "a Service with publishNotReadyAddresses could select the test client: " + services.error().message,
            services.error().hint);
        return {};
    }
    const kube::Labels labels = kube::meta_of(job["spec"]["template"]).labels;
    for (const kube::Service& service : *services) {
        const bool selects = !service.selector.empty() && std::ranges::includes(labels, service.selector);
        if (selects && service.publish_not_ready) return fail(would_become_endpoint(request, service));
    }
    return {};
}

class ReachJob {
  public:
    ReachJob(Context& context, const ReachRequest& request)
        : context_(context),
          request_(request),
          operation_(changes::new_operation()),
          name_("redisctl-reach-" + operation_) {}
    ~ReachJob() { remove(); }
    ReachJob(const ReachJob&) = delete;
    ReachJob& operator=(const ReachJob&) = delete;

    Result<void> make(Deadline deadline) {
        kube::Client& client = *context_.client();
        const json job = job_of(request_, name_, operation_, deadline);
        TRY(check_selecting_services(context_, request_, job));
        begun_ = true;
        context_.messages().progress("waiting for the Job's pod");
        TRY(kube::start_helper_job(client, job, run_, deadline));
        const bool has_password = !request_.password.empty() || !request_.sentinel_password.empty();
        if (!has_password && request_.certificate.empty() && request_.ca.empty()) return {};
        // Create the Secret after the Job that owns it: the pod waits for the Secret, which never outlives the Job.
        const json secret{
            {"apiVersion", "v1"},
            {"kind", "Secret"},
            {"metadata", {{"name", name_}, {"ownerReferences", json::array({kube::owned_by_job(name_, run_.uid)})}}},
            {"stringData",
             {{"redis", request_.password.reveal()},
              {"sentinel", request_.sentinel_password.reveal()},
              {"ca", request_.ca},
              {"certificate", request_.certificate},
              {"certificate-key", request_.certificate_key.reveal()}}}};
        TRY(kube::create_object(client, kube::resource::secrets, request_.ns, name_, secret.dump(),
                                Deadline::after(job_round)));
        return {};
    }

    Result<std::vector<std::string>> wait(Deadline deadline) {
        for (;;) {
            TRY_ASSIGN(const kube::HelperPodState answer, kube::read_helper_pod(*context_.client(), run_));
            if (answer.exit_code) return lines_of(answer);
            if (deadline.passed())
                return fail(Error{ErrorCode::timeout,
                                  fmt::format("the test client in namespace {} timed out", request_.ns),
                                  printable(answer.message),
                                  "wait longer with --wait 5m, or try another image: --image redis:7", "NOT_STARTED"});
            context_.messages().progress(answer.message.empty() ? "the client is connecting"
                                                                : printable(answer.message));
            TRY(context_.loop().pause(Deadline::after(job_looks_again).earlier(deadline)));
        }
    }

  private:
    Result<std::vector<std::string>> lines_of(const kube::HelperPodState& answer) const {
        std::vector<std::string> lines;
        for (const std::string_view line : split(answer.message, '\n')) lines.emplace_back(trim(line));
        lines.resize(request_.targets.size());
        if (answer.exit_code == 0) return lines;
        return fail(ErrorCode::server, fmt::format("the test client in namespace {} failed", request_.ns),
                    fmt::format("exit code {}: {}", answer.exit_code.value_or(0), printable(answer.message)),
                    Hint::again("--image", "redis:7"));
    }

    void remove() {
        if (!begun_) return;
        context_.messages().progress({});
        const interrupt::Patience until_third_signal(3);
        std::string uid = run_.uid;
        // The Job may have been created even though the response was lost.
        if (uid.empty()) {
            const auto found =
                kube::ask(*context_.client(),
                          {kube::access_to("get", jobs, request_.ns, name_), kube::path_of(jobs, request_.ns, name_)},
                          Deadline::after(job_removed_in));
            if (const auto meta = found ? kube::parse_meta(*found) : Result<kube::Meta>(fail(found.error())))
                uid = meta->uid;
        }
        if (uid.empty()) return;
        const Result<void> deleted =
            kube::delete_object(*context_.client(), jobs, request_.ns, name_, uid, Deadline::after(job_removed_in));
        if (deleted || deleted.error().code == ErrorCode::not_found) return;
        context_.messages().note(fmt::format("Job {} could not be removed ({}); Kubernetes removes it within minutes",
                                             name_, deleted.error().message));
    }

    Context& context_;
    const ReachRequest& request_;
    const std::string operation_, name_;
    kube::HelperRun run_{request_.ns, name_, operation_};
    bool begun_ = false;
};

}  // namespace

Result<std::vector<std::string>> ask_from(Context& context, const ReachRequest& request, Deadline deadline) {
    ReachJob job(context, request);
    TRY(job.make(deadline));
    return job.wait(deadline);
}

}  // namespace redisctl
