// core/node/server/startup.h: determines a member's identity and initial cluster, before it opens its files.
//
//   idle -> looking (a job checks for a WAL) -> over: the WAL has the identity and the cluster
//                                            \-> (finding: discovery, if no flag lists the members) -> one of these two:
//                                            \-> (comparing: resolves URLs that two flags spell differently) -> over
//                                            \-> joining (asks an existing cluster for this member's ID) -> over
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/base/result.h"
#include "core/node/cluster/join.h"
#include "core/node/cluster/url_addresses.h"
#include "core/node/config.h"
#include "core/node/discovery/cluster_finder.h"
#include "core/node/lineage/record.h"
#include "io/callback.h"
#include "io/completion.h"
#include "io/world.h"

namespace node::inline lockstep_internal {

struct StartupCallbacks {
  // The flags are valid, and nothing has been written or sent yet. Returning an error ends the startup.
  io::CallbackOf<base::Status()> on_flags_checked;
  // Called once. `beginning` has the member's identity and initial configuration. It has no identity if a WAL exists, which takes
  // precedence.
  io::CallbackOf<void(base::Result<Joined> beginning)> on_over;
};

class Startup final : private io::Job, private FoundClusterListener {
 public:
  // All references and pointers must outlive it. Without `names`, URLs are compared as text. Without `finder`, the flags list the members.
  Startup(const io::World& world, Config config, wal::Options log, HostNames* names, ClusterFinder* finder, StartupCallbacks callbacks)
      : world_(world), config_(std::move(config)), log_(std::move(log)), names_(names), finder_(finder), callbacks_(callbacks) {}

  // Call it only once.
  void start();
  // No callback follows. Returns false if a job is running, which cannot be cancelled; `done` then completes when it ends.
  bool stop(io::Completion& done);
  bool has_asked_to_join() const { return has_asked_to_join_; }
  // The record is empty for a member without a WAL. Requires: the startup is over.
  const LineageRecord& lineage() const { return lineage_; }

 private:
  void run() override;       // checks for a WAL
  void finished() override;  // that check has ended
  base::Result<bool> read_directory();
  void on_joined(base::Result<Joined> joined);
  void on_addresses_learnt(bool is_over);
  void on_cluster_found(base::Result<FoundCluster> found) override;
  void begin_without_log();
  bool is_advertised_as_listed() const;
  void begin_new_cluster();

  const io::World& world_;
  Config config_;  // as given, plus the result of discovery
  const wal::Options log_;
  HostNames* const names_;
  ClusterFinder* const finder_;
  const StartupCallbacks callbacks_;
  std::unique_ptr<io::WorkQueue> queue_;
  bool is_looking_ = false;
  bool has_asked_to_join_ = false;
  std::optional<base::Result<bool>> has_log_;  // owned by the job until it has finished
  LineageRecord lineage_;                      // likewise
  io::Completion* stopped_ = nullptr;
  UrlAddresses addresses_;
  std::unique_ptr<AddressSearch> search_;
  std::unique_ptr<JoinQuestion> question_;
};

}  // namespace node
