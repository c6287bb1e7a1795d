// core/node/cluster/host_names.h: the interface for resolving host names. The daemon implements it with the system's resolver, off the
// event loop.
#pragma once

#include <string>
#include <vector>

namespace node::inline lockstep_internal {

class ResolvedHost {
 public:
  // Called on a later turn than look_up(). The addresses are in canonical text form, and empty if the name does not resolve.
  virtual void on_addresses(std::vector<std::string> addresses) = 0;

 protected:
  ~ResolvedHost() = default;
};

class HostNames {
 public:
  virtual ~HostNames() = default;
  // `host` may be an IP address. Requires: `answer` has no lookup pending.
  virtual void look_up(const std::string& host, ResolvedHost& answer) = 0;
  // Does nothing if `answer` has no lookup pending.
  virtual void cancel(ResolvedHost& answer) = 0;
};

}  // namespace node
