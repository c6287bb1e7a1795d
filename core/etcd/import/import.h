// core/etcd/import/import.h: takes over an etcd member's data directory, before the server starts on it.
//
//   reading -> comparing -> switching -> over
//
// reading    A job undoes an unfinished import, and reads etcd's files. A crash leaves them in place, or an undo that the next start
//            continues.
// comparing  The member exchanges reports with its peers until it is the source, or the source has finished (source_choice.h). It writes
//            nothing, so after a crash etcd or lockstepd can start on the directory.
// switching  A job replaces etcd's files with ours (directory_switch.h). One rename commits that. After a crash before it, the next start
//            undoes the switch and begins again; after it, the server starts.
// over       After a success the directory is ours, and etcd's files are in `before-import`. After an error it is etcd's, or the next
//            start makes it so.
//
// Invariants:
// - etcd's files are moved, but never changed or deleted. etcd can start on the directory only while all of them are in place.
// - No member switches before all voters have stopped etcd and reported. The source switches first, and the others only after it has
//   committed its switch.
// - The source's log has every write that etcd acknowledged. Its store holds exactly the rows that were compared with the other voters'.
//
// The member answers liveness probes on its metrics ports throughout, and serves its report on the peer port once it has read its files.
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
#include "core/etcd/import/database_digest.h"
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

namespace etcd::inline lockstep_internal {

// Reads etcd's directory and applies --force-new-cluster to its membership. Changes nothing. In jobs only.
base::Result<EtcdDirectory> read_for_import(const ImportDisks& disks, const ServerConfig& config);

class Import final : private io::Job, private rpc::UnaryHandler, private rpc::HttpHandler {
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
  enum class State : std::uint8_t { reading, comparing, switching, over };

  // A peer's latest report. It comes as a response or as the peer's own request, so it is enough if one of two members can dial the other.
  struct Heard {
    ImportReport report;
    base::Instant at;
    bool came_during_round = false;  // as a request, which may be newer than the response of this round
  };

  struct Unavailable final : rpc::UnaryHandler {
    void handle(rpc::UnaryCall& call, std::string_view /*request*/) override {
      call.fail({rpc::StatusCode::unavailable, "this member is importing etcd's data"});
    }
  };

  void run() override;
  void finished() override;
  void on_timer();
  void on_round_over(const std::vector<node::PeerResponse>& responses);
  void handle(rpc::UnaryCall& call, std::string_view request) override;
  void handle(rpc::HttpCall& call) override;  // a request of etcd's peer protocol

  base::Status read();
  base::Result<wal::State> make_log();
  base::Status begin_comparing();
  void begin_switching(SourceChoice choice);
  void end(base::Status status);

  ImportReport report() const;
  void add_response(base::MemberId peer, ImportReport report);
  void log_rejected(const SourceChoice& choice);
  void wait(const std::vector<base::MemberId>& missing);

  const io::World world_;
  const ImportDisks disks_;
  const ServerConfig& config_;
  node::RestoreTimeouts& timeouts_;
  io::Completion& done_;
  std::unique_ptr<io::WorkQueue> queue_;
  State state_ = State::reading;
  base::Status job_status_;
  // The first job sets these two, and they are constant afterwards.
  std::optional<EtcdDirectory> directory_;
  base::Result<DatabaseDigest> digest_;  // an error: the database is unreadable, so this member cannot be the source
  SourceChoice choice_;                  // invariant: constant, and has a source, while switching

  Unavailable unavailable_;
  std::optional<rpc::Server> peers_;
  node::EarlyClientListener metrics_listener_{world_};
  base::Status metrics_status_;
  std::optional<node::StartingProbes> probes_;
  node::PeerRound round_{world_, io::call_to<&Import::on_round_over>(this)};
  bool is_asking_ = false;
  std::string sent_report_;  // in the latest round
  std::map<base::MemberId, Heard> heard_;
  std::map<base::MemberId, base::Instant> etcd_heard_at_;  // peers that still run etcd
  bool has_logged_rejected_ = false;
  std::string logged_wait_;
  base::Instant log_wait_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace etcd
