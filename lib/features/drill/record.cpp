#include "drill/record.h"

#include "base/json_parse.h"
#include "base/json_values.h"
#include "changes/plan/journal.h"
#include "kube/json_fields.h"
#include "storage/storage.h"

#include <fmt/core.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>

namespace redisctl::drill {

namespace {

using kube::flag_at;
using kube::list_at;
using kube::member;
using kube::texts_at;

// Version 1 has no version field, and lacks endedEarly, hosts and remedies.
constexpr int64_t report_version = 2;

std::string folder_of(const Environment& environment) {
    return (std::filesystem::path(changes::journal_directory(environment)).parent_path() / "drills").string();
}

std::optional<int64_t> number_at(const nlohmann::json& json, const char* name) {
    const nlohmann::json& number = member(json, name);
    return number.is_number_integer() ? std::optional(number.get<int64_t>()) : std::nullopt;
}

// What is needed to list, show and compare it.
Report report_of(const nlohmann::json& json) {
    Report report;
    report.id = text_at(json, "id");
    report.fault = text_at(json, "fault");
    report.instance = text_at(json, "instance");
    report.ns = text_at(json, "namespace");
    report.context = text_at(json, "context");
    report.at = text_at(json, "at");
    report.master = text_at(json, "master");
    report.compared_with = text_at(json, "comparedWith");
    report.nodes = integer_at(json, "nodes");
    report.sentinels = integer_at(json, "sentinels");
    report.late_ms = number_at(json, "lateMs");
    report.two_masters_ms = integer_at(json, "twoMastersMs");
    report.emptied = flag_at(json, "emptied", false);
    report.ended_early = text_at(json, "endedEarly");
    report.hosts = texts_at(json, "hosts");
    const nlohmann::json& remedies = member(json, "remedies");
    report.remedies = {text_at(remedies, "fence"), text_at(remedies, "save"), text_at(remedies, "follow"),
                       text_at(remedies, "pause")};
    for (const nlohmann::json& one : list_at(json, "clients")) {
        ClientImpact& impact = report.clients.emplace_back();
        impact.client = text_at(one, "name");
        impact.writes_away_ms = number_at(one, "writesAwayMs");
        impact.reads_away_ms = number_at(one, "readsAwayMs");
        impact.acknowledged = integer_at(one, "acknowledged");
        impact.lost = number_at(one, "lost");
        impact.follows = flag_at(one, "follows", true);
        impact.came_back = flag_at(one, "cameBack", true);
        if (const nlohmann::json& refusals = member(one, "refusals"); refusals.is_object())
            for (const auto& [word, times] : refusals.items())
                if (times.is_number_integer()) impact.refusals[word] = times.get<int>();
    }
    for (const nlohmann::json& one : list_at(json, "events"))
        report.happened.push_back({integer_at(one, "afterMs"), text_at(one, "what")});
    for (const nlohmann::json& one : list_at(json, "expected"))
        report.expected.push_back({text_at(one, "text"), flag_at(one, "holds", false)});
    for (const nlohmann::json& one : list_at(json, "problems"))
        report.errors.push_back({ErrorCode::conflict, text_at(one, "message"), text_at(one, "cause"),
                                 text_at(one, "hint"), text_at(one, "code")});
    report.worse = texts_at(json, "worse");
    report.better = texts_at(json, "better");
    return report;
}

// A difference exceeds noise if it is over 20% and over 500 ms, or one client's writes in that time.
constexpr int64_t chance_ms = 500, chance_writes = 50;
bool differs(int64_t one, int64_t other, int64_t by_chance) {
    const auto less = static_cast<double>(std::min(one, other)), more = static_cast<double>(std::max(one, other));
    return more > less + static_cast<double>(by_chance) && more > less * 1.2;
}

bool is_whole(const Report& report) {
    return report.ended_early.empty() && report.errors.empty();
}

bool of_same_system(const Report& one, const Report& other) {
    const bool share_host = one.hosts.empty() || other.hosts.empty() ||
                            std::ranges::find_first_of(one.hosts, other.hosts) != one.hosts.end();
    return one.instance == other.instance && one.ns == other.ns && one.context == other.context && share_host;
}

std::string seconds(int64_t ms) {
    return fmt::format("{:.1f} s", static_cast<double>(ms) / 1000);
}

}  // namespace

Json to_json(const Report& report) {
    Json json{{"id", report.id},
              {"fault", report.fault},
              {"instance", report.instance},
              {"namespace", text_or_null(report.ns)},
              {"context", text_or_null(report.context)},
              {"at", report.at},
              {"nodes", report.nodes},
              {"sentinels", report.sentinels},
              {"clients", Json::array()},
              {"events", Json::array()},
              {"lateMs", value_or_null(report.late_ms)},
              {"twoMastersMs", report.two_masters_ms},
              {"emptied", report.emptied},
              {"endedEarly", text_or_null(report.ended_early)},
              {"master", text_or_null(report.master)},
              {"problems", Json::array()},
              {"expected", Json::array()},
              {"comparedWith", text_or_null(report.compared_with)},
              {"worse", report.worse},
              {"better", report.better}};
    for (const ClientImpact& impact : report.clients)
        json["clients"].push_back({{"name", impact.client},
                                   {"follows", impact.follows},
                                   {"writesAwayMs", value_or_null(impact.writes_away_ms)},
                                   {"readsAwayMs", value_or_null(impact.reads_away_ms)},
                                   {"acknowledged", impact.acknowledged},
                                   {"lost", value_or_null(impact.lost)},
                                   {"cameBack", impact.came_back},
                                   {"refusals", impact.refusals}});
    for (const Happened& one : report.happened)
        json["events"].push_back({{"afterMs", one.after_ms}, {"what", one.what}});
    for (const Error& error : report.errors)
        json["problems"].push_back({{"code", error.name()},
                                    {"message", error.message},
                                    {"cause", text_or_null(error.cause)},
                                    {"hint", text_or_null(error.hint)}});
    for (const Expected& one : report.expected) json["expected"].push_back({{"text", one.text}, {"holds", one.holds}});
    return json;
}

Result<void> save(const Environment& environment, const Report& report) {
    Json json = to_json(report);
    json["version"] = report_version;
    json["hosts"] = report.hosts;
    json["remedies"] = {{"fence", report.remedies.fence},
                        {"save", report.remedies.save},
                        {"follow", report.remedies.follow},
                        {"pause", report.remedies.pause}};
    return storage::write_file(folder_of(environment), report.id + ".json",
                               json.dump(1, ' ', false, Json::error_handler_t::replace) + "\n");
}

std::vector<Report> read_all(const Environment& environment) {
    std::vector<Report> all;
    std::error_code failed;
    for (const auto& entry : std::filesystem::directory_iterator(folder_of(environment), failed)) {
        if (!entry.is_regular_file(failed)) continue;
        std::ifstream file(entry.path());
        const auto json = parse_json<nlohmann::json>(std::string(std::istreambuf_iterator<char>(file), {}));
        if (!text_at(json, "id").empty() && integer_at(json, "version") <= report_version)
            all.push_back(report_of(json));
    }
    std::ranges::sort(all, std::greater(), &Report::at);
    return all;
}

std::vector<const ClientImpact*> judged_clients(const Report& report) {
    std::vector<const ClientImpact*> following, fixed;
    for (const ClientImpact& impact : report.clients)
        if (impact.writes_away_ms) (impact.follows ? following : fixed).push_back(&impact);
    return following.empty() ? fixed : following;
}

void compare(Report& now, const std::vector<Report>& before) {
    if (!is_whole(now)) return;
    const auto last = std::ranges::find_if(
        before, [&](const Report& one) { return one.fault == now.fault && of_same_system(one, now) && is_whole(one); });
    if (last == before.end()) return;
    now.compared_with = last->id;
    for (const ClientImpact& impact : now.clients) {
        const auto then = std::ranges::find(last->clients, impact.client, &ClientImpact::client);
        if (then == last->clients.end()) continue;
        if (impact.lost && then->lost &&
            ((*impact.lost == 0) != (*then->lost == 0) || differs(*impact.lost, *then->lost, chance_writes)))
            (*impact.lost > *then->lost ? now.worse : now.better)
                .push_back(fmt::format("{}: {} writes lost (previously {})", impact.client, *impact.lost, *then->lost));
        if (!impact.writes_away_ms || !then->writes_away_ms) continue;
        const int64_t away = *impact.writes_away_ms, was = *then->writes_away_ms;
        if (differs(away, was, chance_ms))
            (away > was ? now.worse : now.better)
                .push_back(
                    fmt::format("{}: write downtime {} (previously {})", impact.client, seconds(away), seconds(was)));
    }
}

}  // namespace redisctl::drill
