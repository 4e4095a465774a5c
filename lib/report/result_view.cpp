#include "report/result_view.h"

#include "base/json_values.h"
#include "base/sealed_name.h"
#include "base/text.h"
#include "output/json_text.h"
#include "report/sentences.h"
#include "report/warnings.h"
#include "rules/saved_writes.h"

#include <fmt/core.h>

namespace redisctl {

namespace {

using changes::Outcome;
std::string sentence_of(const changes::OperationResult& result) {
    // A change with its own proof has not moved the master.
    const std::string to = result.own_proof.is_null() ? result.to : std::string();
    switch (result.report.outcome) {
        case Outcome::done:
            if (!result.replica.empty()) return fmt::format("done: {} now replicates from {}", result.replica, to);
            return to.empty() ? "done" : fmt::format("done: {} is the master", to);
        case Outcome::noop:
            if (to.empty()) return "nothing to do";
            if (!result.replica.empty())
                return fmt::format("nothing to do: {} already replicates from {}", result.replica, to);
            return fmt::format("nothing to do: {} is already the master", to);
        case Outcome::refused:
            return "refused: nothing was changed";
        case Outcome::rolled_back:
            if (result.from.empty()) return "rolled back: the original state is restored";
            return result.mode == changes::Mode::emergency
                       ? std::string("rolled back: there is no new master, and all temporary settings are removed")
                       : fmt::format("rolled back: {} is the master, and all temporary settings are removed",
                                     result.from);
        case Outcome::incomplete:
            if (result.report.superseded) return "superseded: the operation is closed, and blocks no other change";
            if (result.report.committed && !result.replica.empty())
                return fmt::format("incomplete: {} was reconfigured to replicate from {}, but not all steps succeeded",
                                   result.replica, to);
            if (to.empty()) return "incomplete: not all steps succeeded, and the completed steps were not undone";
            return result.report.committed
                       ? fmt::format("incomplete: {} was made the master, but not all steps succeeded", to)
                       : "incomplete: not everything could be undone";
        case Outcome::unknown:
            return "unknown: the node that could confirm the change is not responding";
    }
    return {};
}

std::string no_loss_sentence(const std::string& master, int64_t offset, CostDetail detail) {
    if (detail == CostDetail::brief) return "No acknowledged write was lost.\n";
    return fmt::format("No acknowledged write was lost: {} had reached the final offset {}.\n", master, offset);
}

std::string resync_sentence(const std::string& node, const std::string& master, const std::string& resync,
                            CostDetail detail) {
    if (resync == changes::resync_name(changes::Resync::none))
        return fmt::format("{} is not in sync with {}.\n", node, master);
    if (detail == CostDetail::brief)
        return resync == changes::resync_name(changes::Resync::full) ? node + " needed a full resync.\n" : "";
    return resync == changes::resync_name(changes::Resync::unknown)
               ? fmt::format("{} replicates from {} (resync type unknown).\n", node, master)
               : fmt::format("{} replicates from {} ({} resync).\n", node, master, resync);
}

// Before Redis 8.2, nothing shows that a subscriber has written earlier, and nothing ever shows that it will.
std::string kept_subscribers_advice(const Json& result) {
    const std::string from = text_at(result, "from"), ns = text_at(result, "namespace");
    Hint::Words target{"--node", from};
    if (!ns.empty()) target.insert(target.end(), {"-n", ns, "--instance", text_at(result, "instance")});
    return fmt::format("They stay on a replica. If one also writes, disconnect them: {}\n",
                       Hint("cli", target, "--", "CLIENT", "KILL", "TYPE", "pubsub"));
}

std::string clients_sentence(const Json& result, const Json& clients) {
    const int64_t kept = integer_at(clients, "keptSubscribers");
    std::string text = "Clients: " + counted(integer_at(clients, "closed"), "connection") + " closed";
    if (clients.value("refusedWrites", Json()).is_number())
        text += fmt::format(", {} refused", counted(integer_at(clients, "refusedWrites"), "write"));
    if (kept == 0) return text + ".\n";
    return fmt::format("{}, {} kept.\n{}", text, counted(kept, "subscriber"), kept_subscribers_advice(result));
}

// Writes that only a demoted master had, and how to get back those that were saved.
std::string discarded_text(const Json& result, const std::string& reason) {
    std::string ways_back;
    bool all_saved = true;
    for (const Json& one : result["unshared"]) {
        const std::string file = text_at(one, "file");
        const auto writes = one.find("writes");
        all_saved = all_saved && (!file.empty() || (writes != one.end() && *writes == 0));
        if (file.empty()) continue;
        const std::string ns = text_at(result, "namespace");
        const bool is_dataset = without_sealed_suffix(file).ends_with(".rdb");
        const Hint::Words source = rules::saved_file_arguments(file);
        // The file is a whole dataset, so --merge would set every key back that has changed since.
        const char* purpose = is_dataset ? "To add the missing keys, and list those that differ"
                                         : "To replay them, without deletions and pops";
        const Hint restore = is_dataset ? Hint("restore rdb", source, "--only-missing")
                                        : Hint("restore aof", source, "--replay", "--skip-deletes");
        ways_back += fmt::format("{}: {}\n", purpose,
                                 ns.empty() ? restore.with("--host", text_at(result, "to"))
                                            : restore.with("-n", ns, "--instance", text_at(result, "instance")));
    }
    // A change that stopped early may have saved a node's data without replacing it.
    const char* discarded = text_at(result, "outcome") == "done" ? "Discarded" : "Possibly discarded";
    // After an emergency failover, the reason begins with the failed master's writes, which nobody could save.
    if (text_at(result, "mode") == "emergency" && result.value("proof", Json()).is_object())
        discarded = "Data loss possible";
    return fmt::format("{}: {}\n{}", all_saved ? discarded : "DATA LOST", reason, ways_back);
}

Json final_document(const output::Output& output, const changes::OperationResult& result) {
    Json document = changes::result_document(result);
    document["warnings"] = all_warnings(document["warnings"], output.warnings());
    return document;
}

Result<void> print_result_as(output::Output& output, const changes::OperationResult& result, const Json& document) {
    for (const Error& error : result.report.errors) output.error(error);
    for (const Error& warning : result.report.warnings) output.record_warning({"", "", warning});
    const output::Format format = output.settings().format;
    if (output::is_document(format)) return print_document(output, document);
    if (format == output::Format::name) {
        const bool is_done = changes::exit_of(result.report) == ExitCode::ok && !result.to.empty();
        return is_done ? output.write(result.to + "\n") : Result<void>{};
    }
    for (const Error& warning : result.report.warnings) output.warn(warning);
    std::string text = capitalized(sentence_of(result)) + ".\n";
    text += cost_text(document, is_verbose(output) ? CostDetail::full : CostDetail::brief);
    for (const std::string& sentence : result.achieved) text += sentence + "\n";
    const bool is_unfinished = changes::exit_of(result.report) == ExitCode::incomplete;
    if (!result.journal.empty() && (is_verbose(output) || is_unfinished))
        text += fmt::format("operation {}, journal {}\n", result.operation, result.journal);
    text.pop_back();
    return output.write(screen_lines(output, "", text));
}

}  // namespace

void print_event(output::Output& output, const std::string& operation, int seq, const changes::StepReport& report,
                 const std::string& message) {
    using changes::StepStatus;
    if (output::is_document(output.settings().format)) {
        (void)print_document(output, changes::event_document(operation, seq, report, message));
        return;
    }
    if (report.status == StepStatus::started || output.settings().format == output::Format::name) return;
    std::string line = fmt::format("{:<24} {}", report.id, changes::status_name(report.status));
    if (report.status == StepStatus::done || report.status == StepStatus::undone)
        line += fmt::format(" in {:.1f} ms", static_cast<double>(report.took.count()) / 1000.0);
    if (report.error) line += ": " + printable(report.error->message);
    (void)output.write(line + "\n");
}

std::string cost_text(const Json& result, CostDetail detail) {
    const auto member = [&](const char* name) { return result.value(name, Json()); };
    const Json proof = member("proof"), outage = member("writeOutageMs"), lost = member("lostBytes");
    const Json unshared = member("unshared"), resyncs = member("resyncs");
    const bool discards = unshared.is_array() && !unshared.empty();
    const std::string to = text_at(result, "to"), reason = text_at(result, "lostReason");
    std::string text;
    if (outage.is_number())
        text += fmt::format("Writes stopped for {}{} ms.\n", member("writeOutageIsBound") == true ? "at most " : "",
                            outage.get<int64_t>());
    else if (proof.is_object() && text_at(result, "mode") == "emergency" && detail == CostDetail::full)
        text += "Downtime unknown: the master was already down.\n";
    if (const Json clients = member("clients"); clients.is_object()) text += clients_sentence(result, clients);
    if (proof.contains("finalOffset") && lost == 0)
        text += no_loss_sentence(to, integer_at(proof, "finalOffset"), detail);
    else if (lost.is_number_integer() && lost != 0 && !discards)
        text += fmt::format("DATA LOST: {} bytes of acknowledged writes.\n", lost.get<int64_t>());
    if (!reason.empty() && !discards) text += fmt::format("Data loss possible: {}.\n", reason);
    if (resyncs.is_object())
        for (const auto& [node, resync] : resyncs.items())
            if (resync.is_string()) text += resync_sentence(node, to, resync.get<std::string>(), detail);
    if (!reason.empty() && discards) text += discarded_text(result, reason);
    return text;
}

Result<void> print_document(output::Output& output, const nlohmann::ordered_json& json) {
    if (output.settings().format == output::Format::yaml) return output.print_yaml(json);
    return output.print_line(json);
}

Result<void> print_result(output::Output& output, const changes::OperationResult& result) {
    return print_result_as(output, result, final_document(output, result));
}

Result<void> print_part_result(output::Output& output, const changes::OperationResult& part) {
    return print_result_as(output, part, changes::result_document(part));
}

Result<void> print_refusal(output::Output& output, std::string_view command, const Error& error, ExitCode code) {
    changes::OperationResult result;
    result.command = command;
    result.report.outcome = Outcome::refused;
    result.report.errors = {error};
    result.lost_bytes = 0;
    Json document = final_document(output, result);
    document["exitCode"] = static_cast<int>(code);
    return print_document(output, document);
}

}  // namespace redisctl
