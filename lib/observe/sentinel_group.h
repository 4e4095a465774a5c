// The Sentinels of an instance as a group, including those that no longer monitor its master.
#pragma once

#include "health/facts.h"
#include "session/context.h"
#include "session/look.h"
#include "topology/addresses.h"
#include "topology/council.h"

#include <map>
#include <string>
#include <vector>

namespace redisctl::observe {

// Finds out whether an address that a Sentinel lists belongs to another instance.
class AddressOwners {
  public:
    explicit AddressOwners(const Look& seen);

    void add_foreign(const net::HostPort& address, std::string description);
    // The result refers to this object.
    topology::Whose other_than(const fleet::Instance& own) const;

  private:
    struct Owner {
        std::string name, ns;
        std::vector<std::string> nodes, sentinels;
        topology::AddressBook node_book, sentinel_book;
    };
    void add(const fleet::Instance& instance, const Views& views);

    std::vector<Owner> owners_;
    std::map<std::string, std::string> foreign_;  // plain hosts: descriptions by address
};

// Plain hosts: adds the processes that the master's Sentinels list and that respond, although they are misconfigured.
void add_stray_members(Context& context, fleet::Instance& instance, topology::Picture& picture, AddressOwners& owners);

// Fills facts.council and facts.sentinel_findings, after read_details().
void compare_sentinels(failover::Facts& facts, const AddressOwners& owners);

}  // namespace redisctl::observe
