// core/node/lineage/lineage.h: tells apart histories that have the same cluster and member IDs (docs/decisions/0017-lineage.md).
//
// IDs are derived from flags, so a restored or newly founded cluster can have those of another one. A leader therefore draws a random
// *lineage* and commits it. Peers compare their claims (claim.h) before they exchange anything.
//
//   new -> published     any stage -> superseded
//
// new         The data directory was restored, imported or created empty, and the member has never proposed its publication. It may have
//             no lineage yet, so its peers go by its origin and by whether they know an earlier publication of it.
// published   The member has the lineage, or claims its origin until there is one. A member that has run without a record counts as
//             published.
// superseded  The member founded a cluster alone, and members of another history call it. It refuses to run.
//
// Invariant: a member proposes its publication only after its record (record.h) durably says that it is no longer new. So if a peer knows
// a publication of a new member, then that came from another data directory.
//
// A history *resumes* if it begins with a state that another one may have continued: after a restore, or with --force-new-cluster. If the
// state machine tracks that, the entry with the lineage says so, and has the leader's wall clock. No handler runs before that entry.
//
// After a crash before the first record is durable, the member is new again if its log has no entries. Raft does not wait for the record, so
// the log may have some; the member then counts as published. A crash at any later time leaves the old stage or the next one.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/node/config.h"
#include "core/node/lineage/claim.h"
#include "core/node/lineage/record_writer.h"
#include "core/node/lineage/voter_poll.h"
#include "core/node/request/reconciler.h"
#include "core/node/state/machine.h"
#include "core/peer/lineage_guard.h"
#include "core/peer/member.h"
#include "io/callback.h"

namespace node::inline lockstep_internal {

// Both are called on a turn of the lineage's own, or from within Lineage::prepare_publication().
struct LineageCallbacks {
  io::Callback on_publication_allowed;
  // This member belongs to another history than its peers, and must stop.
  io::CallbackOf<void(const base::Error& why)> on_foreign_history;
};

class Lineage final : public peer::LineageGuard {
 public:
  // All references outlive it.
  Lineage(const io::World& world, const Config& config, const Machine& machine, LineageCallbacks callbacks)
      : world_(world), config_(config), machine_(machine), callbacks_(callbacks) {}
  Lineage(const Lineage&) = delete;
  Lineage& operator=(const Lineage&) = delete;
  // Requires: stop() was called while the member of start() still existed.
  ~Lineage() = default;

  // --- the member's start, in this order ---
  // Fails if the member is superseded.
  base::Status load(const LineageRecord& record);
  // Requires: the member's replica has started, and its transport has not.
  void start(peer::Member& member, Leadership& leadership);
  // The member has accepted its data, and the feature level of a new cluster is set (cluster/founding.h).
  void on_level_set() { is_level_set_ = true; }
  // LineageCallbacks::on_publication_allowed follows. Requires: on_level_set() was called.
  void prepare_publication();

  // Whether the cluster has begun with data. In doubt it has. Requires: start() was called.
  bool is_restored() const;
  // Whether the state machine has yet to apply the entry which says that its history resumes.
  bool is_resuming() const;

  // May be called twice, and at any stage.
  void stop();
  // Returns false if no job is running. Otherwise `done` completes afterwards. Requires: stop() was called.
  bool wait(io::Completion& done) { return writer_ && writer_->jobs().wait(done); }

  // peer::LineageGuard
  std::string claim(base::MemberId callee) const override;
  std::optional<std::string> refusal(const peer::Hello& hello, const rpc::CallContext& call) override;
  // Why a single call is rejected; nullopt if it is not.
  std::optional<std::string> refusal(std::string_view path, const rpc::CallContext& call) const;
  // The response to kPeerLineagePath; nullopt until the replica has started.
  std::optional<std::string> report() const;

 private:
  void on_timer();

  // Returns null while the member has no state to read: before it has started, and while its store is fenced.
  const Members* members() const;
  base::MemberId self() const;
  std::uint64_t id() const;
  bool is_new() const;
  LineageClaim own_claim(base::MemberId other) const;
  std::optional<std::string> mismatch(const LineageClaim& caller) const;
  LineageRecord first_record() const;
  bool is_drawing_due() const;
  void advance();
  void draw_if_leader();
  void poll_if_leaderless();
  void note_caller(const peer::Hello& hello, const rpc::CallContext& call);

  const io::World& world_;
  const Config& config_;
  const Machine& machine_;
  const LineageCallbacks callbacks_;
  peer::Member* member_ = nullptr;        // from start() on
  std::optional<LineageWriter> writer_;   // from load() on
  std::optional<VoterPoll> poll_;         // from start() on
  std::optional<Reconciler> reconciler_;  // from start() on
  std::uint64_t forced_id_ = 0;           // with --force-new-cluster, the lineage that this member claims and commits
  bool has_proposed_ = false;
  bool is_level_set_ = false;
  bool is_running_ = false;  // from start() until stop()
  bool is_publication_due_ = false;
  bool was_leaderless_ = false;
  std::set<base::MemberId> strangers_;  // callers that know this member, although its cluster never had them
  std::string stranger_;                // the one that superseded this member, for the operator
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace node
