// core/etcd/import/import.h: takes over an etcd member's data directory, before the server starts on it.
//
//   reading (a job) -> asking the other members, until there is a source (source_choice.h) -> switching (a job) -> over
//
// Nothing is written before the last stage. Meanwhile it serves its report on the peer port, and liveness probes on the metrics ports.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/etcd/config.h"
#include "core/etcd/import/etcd_directory.h"
#include "core/etcd/import/source_choice.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/restore/restore.h"
#include "core/node/server/early_client_listener.h"
#include "core/node/server/starting_probes.h"
#include "core/rpc/http.h"
#include "core/rpc/server.h"
#include "io/completion.h"
#include "io/world.h"

namespace etcd {

// Reads etcd's directory and applies --force-new-cluster to its membership. Changes nothing. In jobs only.
base::Result<EtcdDirectory> read_for_import(const ImportDisks& disks, const ServerConfig& config);

class Import final : private io::Job,
                     private io::Timer,
                     private node::PeerRoundListener,
                     private rpc::UnaryHandler,
                     private rpc::HttpHandler {
 public:
  // All references outlive it. A job calls `timeouts`.
  Import(const io::World& world, ImportDisks disks, const ServerConfig& config, node::RestoreTimeouts& timeouts, io::Completion& done);
  // Requires: `done` has completed, and that turn is over; or the world is dead.
  ~Import();
  Import(const Import&) = delete;
  Import& operator=(const Import&) = delete;

  // `done` completes once, on a later turn. After an error the directory is still etcd's, or the next import makes it so.
  void start();

 private:
  struct Unavailable final : rpc::UnaryHandler {
    void handle(rpc::UnaryCall& call, std::string_view /*request*/) override {
      call.fail({rpc::StatusCode::unavailable, "this member is importing etcd's data"});
    }
  };

  void run() override;
  void finished() override;
  void on_timer() override;
  void on_round_over(std::vector<node::PeerResponse> responses) override;
  void handle(rpc::UnaryCall& call, std::string_view request) override;
  void handle(rpc::HttpCall& call) override;  // a request of etcd's peer protocol

  base::Status read();
  base::Status listen();
  void wait(const std::vector<base::MemberId>& missing, const std::map<base::MemberId, ImportReport>& reports);
  std::string report() const;

  const io::World world_;
  const ImportDisks disks_;
  const ServerConfig& config_;
  node::RestoreTimeouts& timeouts_;
  io::Completion& done_;
  std::unique_ptr<io::WorkQueue> queue_;
  base::Status job_status_;
  std::optional<EtcdDirectory> directory_;  // set by the first job, and constant afterwards
  SourceChoice choice_;                     // constant once it has a source

  Unavailable unavailable_;
  std::optional<rpc::Server> peers_;
  node::EarlyClientListener metrics_listener_{world_};
  std::optional<node::StartingProbes> probes_;
  node::PeerRound round_{world_, *this};
  bool is_asking_ = false;
  std::map<base::MemberId, base::Instant> etcd_heard_at_;  // peers that still run etcd
  std::string logged_wait_;
  base::Instant log_wait_at_;
};

}  // namespace etcd
