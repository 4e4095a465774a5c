// Plain hosts: members that no server reports by itself. A dead master lists nobody, and a replica without a link is in
// no list; the Sentinels remember them, and so do the journals of earlier changes from this machine.
#pragma once

#include "fleet/node.h"
#include "session/context.h"
#include "session/views.h"

#include <string>
#include <vector>

namespace redisctl::observe {

class RememberedNodes {
  public:
    // master_name: of the master in Sentinel; empty when there is only one.
    RememberedNodes(Context& context, std::string master_name)
        : context_(context), master_name_(std::move(master_name)) {}

    // Adds to the instance the nodes that are remembered and not known yet, marked as `remembered`. They have no view
    // then. Also adds, with their views, the other Sentinels of the same master that answer. Each source is asked once.
    void add_to(fleet::Instance& instance, Views& views);

  private:
    void ask_sentinels(fleet::Instance& instance, Views& views);
    void add_returned_master(fleet::Instance& instance, const Views& views);
    void read_journals(fleet::Instance& instance, const Views& views);

    Context& context_;
    std::string master_name_;
    size_t asked_ = 0;  // so many of the Sentinels
    bool journals_read_ = false;
};

}  // namespace redisctl::observe
