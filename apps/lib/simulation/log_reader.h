// apps/lib/simulation/log_reader.h: follows the committed log of a real cluster through the log API (core/node/log/log_api.h).
//
// It polls all endpoints at the same time, so a member that is down or hangs delays nothing.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/node/log/log_api.h"
#include "io/network.h"
#include "io/world.h"

namespace simulation::inline lockstep_internal {

class LogReader {
 public:
  // Calls `on_entry` once for each entry, from index 1. `world` outlives it.
  LogReader(const io::World& world, const std::vector<io::Address>& members, std::string service,
            std::function<void(base::Entry)> on_entry);
  ~LogReader();

  // Whether each endpoint has responded or failed, and the first entry has arrived.
  bool has_started() const;
  // The client's name, as handlers see it. Requires: has_started().
  const std::string& caller() const { return caller_; }
  // Returns an error that waiting cannot fix, or an empty string.
  const std::string& fatal_error() const { return fatal_error_; }
  // One line for each endpoint whose last poll failed, each after a newline.
  std::string problems() const;

 private:
  class Poller;
  void on_page(Poller& poller, node::LogPage page);

  const io::World& world_;
  const std::string service_;
  const std::function<void(base::Entry)> on_entry_;
  std::vector<std::unique_ptr<Poller>> pollers_;
  base::LogIndex next_{1};
  std::optional<base::ClusterId> cluster_;
  std::string caller_;
  std::string fatal_error_;
};

}  // namespace simulation
