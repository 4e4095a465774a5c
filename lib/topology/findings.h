// What the owner of an instance should know, from the joined picture. Every code: docs/reference/findings.md.
#pragma once

#include "base/finding.h"
#include "base/hint.h"
#include "topology/graph.h"
#include "topology/picture.h"

#include <algorithm>
#include <string>
#include <vector>

namespace redisctl::topology {

// Collects findings about one instance, with hints that fit how it is reached.
class Findings {
  public:
    Findings(const fleet::Instance& instance, const Picture& picture) : instance_(instance), picture_(picture) {}

    void add(Severity severity, std::string code, std::string node, std::string message, std::string hint = {});
    void add(Severity severity, std::string code, std::string node, std::string message, const Hint& hint);
    // A symptom whose cause `status` and `doctor` then look for. Other commands refer to `doctor`.
    void add_undiagnosed(Severity severity, std::string code, std::string node, std::string message);
    // A command for this instance: "redisctl role -n default --instance redis".
    template <typename... Arguments>
    Hint command(std::string_view name, const Arguments&... arguments) const {
        Hint::Words words = Hint(name, arguments...).arguments();
        if (!instance_.ns.empty())
            words.insert(std::ranges::find(words, "--"), {"-n", instance_.ns, "--instance", instance_.name});
        return Hint(name, words);
    }
    // `redisctl heal` where it repairs roles, else the subcommand that shows them.
    Hint cure_or(std::string_view subcommand) const;
    // Where to look for one node's reason: kubectl logs; empty without Kubernetes
    std::string look_at(const fleet::Node& node) const;
    // "kubectl get pods -n default -L isMaster"; empty without Kubernetes
    template <typename... Arguments>
    std::string kubectl(std::string_view verb, const Arguments&... arguments) const {
        return instance_.ns.empty() ? std::string() : Hint::kubectl(verb, arguments..., "-n", instance_.ns).text();
    }
    // "read /var/log/redis.log on db1:6379"; in Kubernetes the kubectl command.
    std::string read_log(const fleet::Node& node, const std::string& logfile) const;
    bool has(std::string_view code) const { return std::ranges::count(list_, code, &Finding::code) > 0; }
    // Critical first, else as added.
    std::vector<Finding> take();

  private:
    const fleet::Instance& instance_;
    const Picture& picture_;
    std::vector<Finding> list_;
};

// About single nodes: answers, links, histories, labels.
void find_about_nodes(Findings& out, const fleet::Instance& instance, const Picture& picture, const Graph& graph);
// About who is the master: masters, witnesses, circles, drift.
void find_about_master(Findings& out, const fleet::Instance& instance, const Picture& picture, const Graph& graph);
// About Sentinels and Services.
void find_about_surroundings(Findings& out, const fleet::Instance& instance, const Picture& picture);

// SENTINEL_TILT.
void add_tilt(Findings& out, const SentinelPicture& sentinel);

// Its master heard from it a moment ago, so it is running.
bool heard_by_master(const fleet::Node& node, const Picture& picture);

// No answer that a server gives: it is down, or cut off from here.
bool is_gone(const Error& error);

// "a, b, c, d, e and 995 more": a sentence stays readable with a thousand nodes.
std::string some_of(const std::vector<std::string>& names);

// After findings were added: drops those that are ignored, and sets the health. Critical and warning findings decide;
// unknown when no Redis node answered.
void judge(Picture& picture);

// Moves the findings into the picture, and judges it.
void add_findings(Picture& picture, Findings& out);

}  // namespace redisctl::topology
