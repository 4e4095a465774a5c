#include "commands/command.h"
#include "commands/flags.h"
#include "commands/status/manifest_findings.h"
#include "kube/login/local_file.h"
#include "kube/manifests.h"
#include "observe/roles.h"
#include "report/answer.h"
#include "report/fields.h"

#include <fmt/format.h>

#include <memory>

namespace redisctl {

namespace {

constexpr size_t most_of_manifests = 16 << 20;
constexpr Millis tried_in{30'000}, compared_in{5'000};

// Recognizes the API server's messages for an immutable field, which requires recreating the object.
bool is_immutable(const Error& error) {
    for (const char* words : {"Forbidden: updates to", "field is immutable", "may not change once set"})
        if (error.cause.find(words) != std::string::npos) return true;
    return false;
}

Finding refused(Context& context, const kube::Manifest& manifest, const std::string& ns, const Error& error) {
    std::string why = error.code == ErrorCode::server ? error.cause : error.message, hint = error.hint;
    if (is_immutable(error) && manifest.kind == "StatefulSet") {
        const std::string changed =
            kube::changed_for_ever(*context.client(), manifest, ns, Deadline::after(compared_in));
        if (!changed.empty()) why = fmt::format("{} cannot be changed", changed);
        // The orphaned pods keep running, and the new StatefulSet adopts them.
        hint =
            "before the upgrade: " + Hint::kubectl("delete statefulset", manifest.name, "-n", ns, "--cascade=orphan");
    } else if (is_immutable(error)) {
        hint = fmt::format("keep the old value, or delete {} first", manifest.title());
    }
    return {"MANIFEST_REFUSED",
            Severity::critical,
            "",
            "",
            fmt::format("Kubernetes would reject {}: {}", manifest.title(), why),
            std::move(hint)};
}

void manifest_check_fields(Fields& out, const kube::Manifest& manifest, const std::string& ns,
                           const std::optional<Error>& error, bool unknown) {
    output::Cell verdict("yes", output::Tone::good);
    if (error) verdict = {"no", output::Tone::bad};
    if (unknown) verdict = {"unknown", output::Tone::warn};
    std::string reason;
    if (error) reason = error->cause.empty() ? error->message : error->cause;
    out.add("kind", manifest.kind).column("KIND");
    out.add("name", manifest.name).column("NAME");
    out.add("namespace", ns).column("NAMESPACE").wide();
    out.add("accepted", known_if(!unknown, !error), "null if the API server could not be queried")
        .column("ACCEPTED", verdict);
    out.text_or_null("reason", reason, "the API server's reason for rejecting the request");
}

Result<ExitCode> run_upgrade_manifests(Context& context, const std::vector<std::string>& files) {
    const std::string& file = files.front();
    TRY(require_kubernetes(context, "upgrade manifests", Hint("upgrade check")));
    auto content = kube::read_local_text(file == "-" ? "/dev/stdin" : file, most_of_manifests);
    if (!content) {
        content.error().code = ErrorCode::usage;
        return fail(std::move(content).error());
    }
    TRY_ASSIGN(const std::vector<kube::Manifest> manifests,
               kube::read_manifests(*content, file == "-" ? "stdin" : file));
    context.begin_operation("upgrade-manifests");
    // Before the first installation nothing runs yet.
    Result<Observation> seen = observe::roles(context);
    if (!seen && (seen.error().code != ErrorCode::not_found || context.client() == nullptr)) return fail(seen.error());
    const Observation now = seen ? std::move(*seen) : Observation();
    const std::string& ns = context.client()->config().ns;
    TRY_ASSIGN(const std::vector<std::optional<Error>> answers,
               kube::try_manifests(*context.client(), manifests, ns, Deadline::after(tried_in)));

    output::Document document("ManifestCheck", context.kube_context());
    output::Table table = empty_table("", manifest_check_fields);
    for (size_t i = 0; i < manifests.size(); i++) {
        const kube::Manifest& one = manifests[i];
        const std::string& where = one.ns.empty() ? ns : one.ns;
        const bool unknown =
            answers[i] && answers[i]->code != ErrorCode::server && answers[i]->code != ErrorCode::not_found;
        Fields row = fields_of(manifest_check_fields, one, where, answers[i], unknown);
        table.rows.push_back(std::move(row.cells));
        document.add_item(std::move(row.json));
        document.add_name(fmt::format("{}/{}", one.kind, one.name));
        if (unknown)
            document.add_error({"", one.title(), *answers[i]});
        else if (answers[i])
            document.add_finding(refused(context, one, where, *answers[i]));
    }
    for (Finding& finding : manifest_review::find_in_manifests(manifests, ns, now))
        document.add_finding(std::move(finding));
    document.add_table(std::move(table));
    TRY(context.output().print(document));
    Answered answered;
    for (const std::optional<Error>& answer : answers)
        answered.count(answer && answer->code == ErrorCode::server ? std::nullopt : answer);
    return judged(answered, document.findings(), context.globals());
}

}  // namespace

void bind_upgrade_manifests(Spec& spec) {
    auto files = std::make_shared<std::vector<std::string>>();
    spec.positionals = {
        {"FILE", "Manifests, such as the output of `helm template`, or - for stdin", files.get(), true}};
    spec.examples = {"redisctl upgrade manifests redis.yaml", "redisctl upgrade manifests redis.yaml -n shop"};
    spec.documents = {{"ManifestCheck", {schema_of<manifest_check_fields>}}};
    spec.run = [files](Context& context) { return run_upgrade_manifests(context, *files); };
}

}  // namespace redisctl
