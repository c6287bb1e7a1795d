// core/etcd/server/startup.h: what a member finds out before it opens its files.
//
//   idle -> looking (a job: is there a log?) -> over: the log knows the rest
//                                           \-> (finding: who is in the cluster, when no flag says it) -> one of these two:
//                                           \-> (comparing: URLs that two flags spell differently) -> over
//                                           \-> joining (a cluster that exists: which member is this?) -> over
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/base/result.h"
#include "core/etcd/cluster/join.h"
#include "core/etcd/cluster/url_addresses.h"
#include "core/etcd/config.h"
#include "core/etcd/discovery/cluster_finder.h"
#include "io/completion.h"
#include "io/world.h"

namespace etcd {

class StartupListener {
 public:
  // The flags are in order, and nothing has been written or asked yet. An error ends the startup.
  virtual base::Status on_flags_checked() = 0;
  // Once. `beginning` is what the member is and its group; without an identity where there is a log, which knows better.
  virtual void on_startup_over(base::Result<Joined> beginning) = 0;

 protected:
  ~StartupListener() = default;
};

class Startup final : private io::Job, private JoinListener, private AddressSearchListener, private FoundClusterListener {
 public:
  // All but `config` outlive it. Without `names` URLs are the same by their text alone; without `finder` the flags say who is in the cluster.
  Startup(const io::World& world, ServerConfig config, HostNames* names, ClusterFinder* finder, StartupListener& listener)
      : world_(world), config_(std::move(config)), names_(names), finder_(finder), listener_(listener) {}

  // Once.
  void start();
  // The listener hears nothing from now on. False: a job is under way, which cannot be called back; `done` is told when it has ended.
  bool stop(io::Completion& done);

 private:
  void run() override;       // looking
  void finished() override;  // likewise
  void on_joined(base::Result<Joined> joined) override;
  void on_addresses_learnt(bool is_over) override;
  void on_cluster_found(base::Result<FoundCluster> found) override;
  void begin_without_log();
  bool is_advertised_as_listed() const;
  void begin_new_cluster();

  const io::World& world_;
  ServerConfig config_;  // as it was given, but for a cluster that was found
  HostNames* const names_;
  ClusterFinder* const finder_;
  StartupListener& listener_;
  std::unique_ptr<io::WorkQueue> queue_;
  bool is_looking_ = false;
  std::optional<base::Result<bool>> has_log_;  // the job's until it has finished
  io::Completion* stopped_ = nullptr;
  UrlAddresses addresses_;
  std::unique_ptr<AddressSearch> search_;
  std::unique_ptr<JoinQuestion> question_;
};

}  // namespace etcd
