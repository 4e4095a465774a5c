// The Sentinels of an instance as a group, including those that no longer monitor its master.
#pragma once

#include "model/addresses.h"
#include "model/instance_state.h"
#include "model/sentinel_group.h"
#include "observe/roles.h"
#include "session/context.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::observe {

// Finds out whether an address that a Sentinel lists belongs to another instance.
class AddressOwners {
  public:
    explicit AddressOwners(const Observation& seen);

    void add_foreign(const net::HostPort& address, std::string description);
    // The result refers to this object.
    model::OwnerOf other_than(const InstanceState& own) const;

  private:
    struct Owner {
        std::string name, ns;
        std::vector<std::string> nodes, sentinels;
        model::AddressBook node_book, sentinel_book;
    };
    void add(const InstanceState& state);

    std::vector<Owner> owners_;
    std::map<std::string, std::string> foreign_;  // plain hosts: descriptions by address
};

// Plain hosts: adds the processes that the master's Sentinels list and that respond, although they are misconfigured.
void add_stray_members(Context& context, InstanceState& state, AddressOwners& owners);

// Sets state.sentinel_group with its findings, after read_details().
void judge_sentinel_group(InstanceState& state, const AddressOwners& owners);

}  // namespace redisctl::observe
