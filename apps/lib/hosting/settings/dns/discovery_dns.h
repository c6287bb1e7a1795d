// apps/lib/hosting/settings/dns/discovery_dns.h: finds the members of a new cluster in DNS SRV records (--discovery-srv; discovery reference §2).
//
// The lookups run on a detached thread, because the system's resolver can be slow and cannot be interrupted.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "apps/lib/hosting/settings/dns/service_records.h"
#include "core/node/discovery/cluster_finder.h"
#include "io/real/loop.h"
#include "io/world.h"

namespace hosting::inline lockstep_internal {

struct DnsDiscovery {
  std::string domain;
  std::string service;           // --discovery-srv-name, a suffix of the service names
  std::string product = "etcd";  // their prefix, as in _etcd-server
};

// The lookup functions. Tests replace them.
struct DnsLookups {
  std::function<base::Result<std::vector<ServiceRecord>>(const std::string& name)> services = &look_up_service;
  std::function<std::vector<std::string>(const std::string& host)> addresses;  // empty if the name does not resolve
};

struct DnsFindings {
  std::vector<node::InitialMember> members;
  std::vector<std::string> notes;  // for the log
  std::string why_not;             // the error, if there are no members or this one is missing
};

// Returns the members listed for the https and http services. This member gets its own name, and the others are named `0`, `1`, and so on.
DnsFindings find_in_dns(const DnsDiscovery& where, const std::string& name, const std::vector<std::string>& peer_urls,
                        const DnsLookups& lookups);

class DnsFinder final : public node::ClusterFinder, private io::real::Source {
 public:
  // `loop` and `observer` must outlive this object.
  DnsFinder(io::real::RealLoop& loop, io::Observer& observer, DnsDiscovery where);
  DnsFinder(const DnsFinder&) = delete;
  DnsFinder& operator=(const DnsFinder&) = delete;
  ~DnsFinder() override;

  void find(const node::Config& self, node::FoundClusterListener& listener) override;
  void stop() override { listener_ = nullptr; }

 private:
  struct Shared;  // state shared with the lookup thread

  void on_ready(std::uint32_t events) override;

  io::real::RealLoop& loop_;
  io::Observer& observer_;
  const DnsDiscovery where_;
  const io::real::SourceId id_;
  const std::shared_ptr<Shared> shared_;
  std::string name_;
  std::string token_;
  node::FoundClusterListener* listener_ = nullptr;
};

}  // namespace hosting
