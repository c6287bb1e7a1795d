// core/node/repair/self_repair.h: decides how a damaged member repairs itself (docs/decisions/0012-self-repair.md).
//
// Invariant: a member ID lives exactly as long as its term, its vote and the entries that it has acknowledged. A store that is known to be
// damaged serves nothing, and files are given up only after a sound quorum has confirmed the repair, or if the store holds their entries.
//
// Between its durable states a repair restarts the server, so a crash takes the same path as the repair itself.
//
//   state                    the member                                      a crash leaves
//   sound                    serves                                          sound
//
//   a damaged or diverged store (store_repair.h)
//   fencing                  writes the record that fences the store         sound until it finds the damage again, or fenced
//   fenced                   votes, and waits for a sound quorum             fenced; a start that found the damage finds it again
//   confirmed                quarantines the store, and receives a new one   fenced, perhaps with an emptied store
//   replaced                 has a WAL that names the new store              sound
//
//   damaged WAL history, whose entries are in the store
//   dropping                 drops those segments; this needs no peer        sound, or a damaged WAL
//
//   a damaged or lost WAL (replacement.h); the member sends no Raft message
//   looking up its ID        waits for a sound quorum                        the same state, with unchanged files
//   pending                  has recorded a new ID, and asks the leader      pending, with that ID
//   joining                  quarantines its files, and creates a new WAL    pending, until that WAL is durable; then a sound learner
//
// No wait is final: each is judged again five times a second (judgement.h). It ends in progress or a refusal, or logs what it waits for.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/node/repair/repair_context.h"
#include "core/node/repair/replacement.h"
#include "core/node/repair/store_repair.h"
#include "core/node/repair/successors.h"
#include "core/node/repair/survey.h"
#include "core/replica/repair.h"

namespace node::inline lockstep_internal {

class SelfRepair final : public Repairs, private replica::RepairListener, private io::Completion {
 public:
  // All references outlive it; `member` and `machine` need not be constructed yet.
  SelfRepair(const io::World& world, const Config& config, const Tuning& tuning, wal::Options log, sqlite::BackendOptions store,
             peer::Member& member, const Machine& machine, RepairHost& host);
  SelfRepair(const SelfRepair&) = delete;
  SelfRepair& operator=(const SelfRepair&) = delete;

  // --- the member's start, in this order ---
  // Reads the records. `done` follows on a later turn, or at once if self-repair is off.
  void load(std::function<void()> done);
  // Whether the member must continue to replace its ID, instead of opening its files.
  bool is_replacing() const;
  void resume();
  // The member has no WAL. It may be new, or have lost its disk.
  void on_empty(const PeerAddresses& peers);
  // Returns the listener for replica::Options, or null if self-repair is off.
  replica::RepairListener* listener() { return is_on() ? this : nullptr; }
  // Takes over after any error of the start. `is_booting`: the peer::Member has been started.
  void on_start_failed(const base::Error& error, bool is_booting, base::MemberId configured);
  // One of these two follows a replica's start.
  void on_started_fenced();
  void on_running(Context& context);

  // A read has found the store damaged. Returns true if the member goes on fenced.
  bool on_read_failed(const base::Error& error);
  // The error with which a damaged store stops the member, with the reason why it is not repaired.
  base::Error explained(const base::Error& error) const;
  // The leader or the configuration has changed.
  void on_cluster_changed();
  // Ends the work that needs a running store.
  void stop_running();
  void stop();
  // Call it before the member or the running context is destroyed. Afterwards only snapshots that are being received refer to this object.
  void release();
  // Returns false if no job is running. Otherwise `done` completes afterwards. Requires: stop() was called, and the replica is closed.
  bool wait(io::Completion& done);

  // The methods for peers (server/peer_service.h). Each returns nullopt if the member cannot respond now.
  std::optional<std::string> report() const;
  std::optional<std::string> on_repair_request(std::string_view request);
  std::optional<std::string> on_fence_request(std::string_view request);

  // Repairs
  const std::vector<RepairRecord>& records() const override { return context_.records; }
  bool may_repair() const override { return is_on() && !context_.is_limit_reached(); }
  bool has_diverged_recently() const override;
  void fence_diverged(const std::string& reason) override;
  void on_step(RepairStep step) override { context_.host.on_repair_step(step); }

 private:
  std::optional<base::Error> fence_of(base::MemberId member, base::StoreGeneration store) override;
  bool on_store_damaged(const base::Error& error) override;
  std::unique_ptr<replica::SnapshotSink> receive_store(base::MemberId from, const base::StoreMark& mark) override;
  void on_store_replaced() override;
  void on_log_damaged(const wal::DamagedSegment& segment) override;
  void on_timer();
  void complete(base::Status status) override;  // the repair's receiver is closed

  bool is_on() const;
  bool has_level() const { return allows_repairs(running_->machine.members()); }
  void fence(RepairCause cause, const base::Error& error);
  bool has_booted() const;
  void salvage_log(const base::Error& error);
  void replace_id(const base::Error& error, const wal::Identity& identity, const raft::Configuration& configuration);

  RepairContext context_;
  const wal::Options log_;
  const sqlite::BackendOptions store_;
  peer::Member& member_;
  const Machine& machine_;
  Context* running_ = nullptr;
  std::optional<base::Error> damage_;  // the damage that was found in the store
  std::string_view refusal_;           // why that is not repaired
  bool is_fence_durable_ = false;
  io::Completion* stopped_ = nullptr;
  std::unique_ptr<StoreRepair> store_repair_;
  std::unique_ptr<Replacement> replacement_;
  std::unique_ptr<Successors> successors_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
