// apps/lib/hosting/settings/dns/host_names.h: resolves host names with the system's resolver.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/node/cluster/host_names.h"
#include "io/real/loop.h"
#include "io/real/resolver.h"

namespace hosting::inline lockstep_internal {

class SystemHostNames final : public node::HostNames {
 public:
  explicit SystemHostNames(io::real::RealLoop& loop) : resolver_(loop) {}
  ~SystemHostNames() override;

  void look_up(const std::string& host, node::ResolvedHost& answer) override;
  void cancel(node::ResolvedHost& answer) override;

 private:
  struct Waiting final : io::real::Lookup {
    Waiting(SystemHostNames& of, node::ResolvedHost& to) : names(of), answer(to) {}
    void on_resolved(base::Result<std::vector<io::real::SocketAddress>> addresses) override;

    SystemHostNames& names;
    node::ResolvedHost& answer;
  };

  io::real::Resolver resolver_;
  std::vector<std::unique_ptr<Waiting>> waiting_;
};

}  // namespace hosting
