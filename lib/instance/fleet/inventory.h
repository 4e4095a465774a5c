// Pods, Services and EndpointSlices of a namespace → instances with their nodes. Pure: names and labels are hints, the
// replies of the nodes decide later.
#pragma once

#include "base/result.h"
#include "fleet/node.h"
#include "kube/objects.h"

#include <set>
#include <string>
#include <vector>

namespace redisctl::fleet {

struct Inventory {
    std::shared_ptr<ListedPods> pods = std::make_shared<ListedPods>();
    std::vector<Instance> instances;   // natural order by namespace and name
    std::vector<Instance> unselected;  // found beside them, and left out by --instance: never asked, only known
};

// What was listed; services_known says whether the two lists could be read.
struct Listed {
    std::vector<kube::Pod> pods;
    std::vector<kube::Service> services;
    std::vector<kube::EndpointSlice> slices;
    bool services_known = true;
};

// A pod belongs when a container runs Redis or Sentinel (process.h) and the pod counts: finished pods, Helm tests and
// terminating Sentinels do not. Instances are the groups of grouping.h. Their Services: those that select one of their
// pods, and those that would but for a role (a master's Service while nobody is labelled master), unless they select
// pods of another instance. A group of Sentinels alone stays an instance without nodes until join_sentinels.
Inventory make_inventory(Listed listed);

// Moves a group of lone Sentinels into an instance and removes the group. Both are given by their full names; nothing
// happens if either is absent.
void join_sentinels(Inventory& inventory, const std::string& group, const std::string& instance);

// Keeps the instances with a pod among `selected` ("namespace/name"), and in them only the selected servers. The
// Sentinels of those servers stay, selected or not.
void keep_selected(Inventory& inventory, const std::set<std::string>& selected);

}  // namespace redisctl::fleet
