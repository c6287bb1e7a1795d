// core/etcd/cluster/host_names.h: who knows the addresses of host names. The daemon asks the system's resolver, off the loop.
#pragma once

#include <string>
#include <vector>

namespace etcd {

class ResolvedHost {
 public:
  // As text, each address always in the same form; none when the name leads nowhere today. On a later turn than the question.
  virtual void on_addresses(std::vector<std::string> addresses) = 0;

 protected:
  ~ResolvedHost() = default;
};

class HostNames {
 public:
  virtual ~HostNames() = default;
  // `host` may be an address itself. Requires: `answer` waits for nothing.
  virtual void look_up(const std::string& host, ResolvedHost& answer) = 0;
  // No effect on one that does not wait.
  virtual void cancel(ResolvedHost& answer) = 0;
};

}  // namespace etcd
