#include "core/node/lineage/lineage.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/text.h"
#include "core/node/command.h"
#include "core/node/forwarding/paths.h"
#include "core/node/level_list.h"

namespace node::inline lockstep_internal {

namespace {

using LineageStage = LineageRecord::Stage;

constexpr const char* kCorruptClaim = "the caller's lineage was corrupted in transit";

base::Error superseded_by(const std::string& caller) {
  return {
      base::Code::invalid,
      "lineage mismatch: this member founded a cluster alone, but " + caller +
          " has called it as a member of another history with the same IDs. If this member had lost its data, remove it from that "
          "cluster, move its data directory away and add it again; the writes that it has accepted meanwhile are only in this directory. "
          "If the other history is obsolete, start this member once with --force-new-cluster"};
}

std::uint64_t draw_lineage(io::Random& random) { return std::max<std::uint64_t>(random.draw("lineage", {}), 1); }

// A lineage that --force-new-cluster draws keeps these bits, so the members that it has dropped are recognised after any number of such starts.
constexpr std::uint64_t kAncestryBits = 0xffff'ffff'0000'0000U;

std::uint64_t draw_descendant(io::Random& random, std::uint64_t ancestor) {
  const std::uint64_t drawn = draw_lineage(random);
  if (ancestor == 0) return drawn;
  const std::uint64_t descendant = (ancestor & kAncestryBits) | (drawn & ~kAncestryBits) | 1U;
  return descendant != ancestor ? descendant : descendant ^ 2U;
}

}  // namespace

// --- what this member knows ---------------------------------------------------------------------------

const Members* Lineage::members() const { return member_ != nullptr && machine_.is_open() ? &machine_.members() : nullptr; }

base::MemberId Lineage::self() const { return member_ != nullptr ? member_->replica().identity().member : base::MemberId::none; }

std::uint64_t Lineage::id() const {
  if (forced_id_ != 0) return forced_id_;
  if (members() != nullptr && members()->lineage().id() != 0) return members()->lineage().id();
  return writer_ ? writer_->wanted().id : 0;
}

// An earlier release does not update the record, so the state counts too.
bool Lineage::is_new() const {
  if (!writer_ || writer_->wanted().stage != LineageStage::is_new) return false;
  return members() == nullptr || !members()->is_published(self());
}

LineageClaim Lineage::own_claim(base::MemberId other) const {
  LineageClaim own{.member = self(), .id = id(), .is_new = is_new()};
  // With a snapshot, a member that began empty may have joined a history of any origin.
  const bool has_first_store = member_ != nullptr && member_->replica().store_generation() == base::StoreGeneration(1);
  if (own.is_new || (writer_ && has_first_store)) own.origin = writer_->wanted().origin;
  if (members() == nullptr) return own;
  if (members()->lineage().id() != 0) own.origin = members()->lineage().origin();
  own.knows_other = members()->is_published(other);
  return own;
}

// A crash during the first start can cost a member its origin. Then only a log from the first entry on proves that the cluster began empty.
bool Lineage::is_restored() const {
  const std::uint64_t origin = own_claim(base::MemberId::none).origin;
  if (origin != 0) return origin > kEmptyOrigin;
  return member_->replica().log().last_dropped().index != base::LogIndex();
}

bool Lineage::is_resuming() const {
  if (members() == nullptr || !machine_.tracks_resumptions()) return false;
  const std::uint64_t committed = members()->lineage().id();
  if (forced_id_ != 0) return committed != forced_id_;
  return committed == 0 && !members()->is_founded() && is_restored();
}

// --- start and stop -----------------------------------------------------------------------------------

base::Status Lineage::load(const LineageRecord& record) {
  ASSERT(!writer_);
  if (record.is_superseded && !config_.force_new_cluster) return base::fail(superseded_by("another member"));
  writer_.emplace(world_, record, [this] { advance(); });
  return {};
}

void Lineage::start(peer::Member& member, Leadership& leadership) {
  ASSERT(member_ == nullptr);
  member_ = &member;
  is_running_ = true;
  writer_->jobs().report_to(member.replica().disk_watch());
  reconciler_.emplace(world_.clock, config_, member.replica(), leadership, [this](const Reconciler::Result& result) {
    if (result) world_.clock.arm(timer_, world_.clock.now());
  });
  // The members that it leaves behind may still run. They must not take it for one of them, even before its new lineage is committed.
  const bool was_forced = writer_->wanted().is_forced && member.replica().configuration().members.size() == 1;
  if (config_.force_new_cluster || was_forced) forced_id_ = draw_descendant(world_.random, id());
  poll_.emplace(member.world(), member.replica(), [this](const base::Error& why) { callbacks_.on_foreign_history(why); });
  if (writer_->wanted().stage == LineageStage::unknown) writer_->write(first_record());
  world_.clock.arm(timer_, world_.clock.now() + config_.election_timeout);
}

// Whatever has created the data directory, its member has never run if its log has no entry and it has never received a snapshot.
LineageRecord Lineage::first_record() const {
  const replica::Replica& replica = member_->replica();
  const bool has_entries = replica.log().last() != replica.log().last_dropped();
  const bool is_untouched = !has_entries && replica.store_generation() == base::StoreGeneration(1);
  LineageRecord record = writer_->wanted();
  if (!is_untouched || members() == nullptr || members()->is_published(self())) return record;
  record.stage = LineageStage::is_new;
  if (machine_.applied() != base::LogIndex()) {
    const base::Hash128 state = machine_.state_hash();
    record.origin = std::max(base::mix64(state.high, state.low), kEmptyOrigin + 1);
  } else if (!config_.is_joining && !replica.configuration().is_joint()) {
    // An import begins with a joint configuration, and its empty members wait for the state of another one.
    record.origin = kEmptyOrigin;
  }
  return record;
}

void Lineage::prepare_publication() {
  ASSERT(is_level_set_);
  is_publication_due_ = true;
  // The members of a new cluster wait for their leader's publication, and that waits for its record.
  writer_->jobs().set_awaited(true);
  on_timer();
}

void Lineage::stop() {
  if (writer_) writer_->jobs().stop();
  if (!std::exchange(is_running_, false)) return;
  poll_->stop();
  timer_.disarm();
  reconciler_->cancel();
}

// --- drawing and recording the lineage ------------------------------------------------------------------

void Lineage::on_timer() {
  // A member that waits to publish itself has a leader, and notices the lineage without a long delay.
  const base::Duration interval = is_publication_due_ ? config_.heartbeat_interval / 10 : config_.election_timeout;
  world_.clock.arm(timer_, world_.clock.now() + interval);
  if (!is_publication_due_) poll_if_leaderless();
  advance();
}

bool Lineage::is_drawing_due() const {
  if (members() == nullptr || members()->level() < config_.lowest_served_level) return false;
  const std::uint64_t committed = members()->lineage().id();
  return committed == 0 || (forced_id_ != 0 && committed != forced_id_);
}

void Lineage::advance() {
  if (!stranger_.empty()) {
    // Without the record, a supervisor would restart this member and let it accept more writes.
    if (!writer_->jobs().is_running()) callbacks_.on_foreign_history(superseded_by(stranger_));
    return;
  }
  if (is_drawing_due()) return draw_if_leader();

  LineageRecord record = writer_->wanted();
  if (members() != nullptr && members()->lineage().id() != 0 && members()->lineage().id() != record.id) {
    record.id = members()->lineage().id();
    record.is_superseded = false;
    world_.observer.log(io::Level::info, "adopted the cluster's lineage", {{"lineage", base::hex(record.id)}});
  }
  if (forced_id_ == 0 || record.id == forced_id_) record.is_forced = false;
  if (record.stage == LineageStage::is_new && (is_publication_due_ || !is_new())) record.stage = LineageStage::published;
  // Until there is a lineage, only the records have the origin.
  if (record.stage == LineageStage::published && record.id != 0) record.origin = 0;
  writer_->write(record);

  const bool may_return_as_new = record.stage == LineageStage::published && writer_->durable().stage != LineageStage::published;
  if (!is_publication_due_ || may_return_as_new) return;
  ASSERT(!is_new());
  is_publication_due_ = false;
  writer_->jobs().set_awaited(false);
  callbacks_.on_publication_allowed();
}

void Lineage::draw_if_leader() {
  replica::Replica& replica = member_->replica();
  const replica::Status status = replica.status();
  // Until a leader has applied an entry of its own term, its state may lack a lineage that is committed.
  if (status.role != raft::Role::leader || status.applied_term != status.term || reconciler_->is_pending()) return;
  if (is_resuming() && !is_level_set_) return;
  if (has_proposed_) world_.observer.reached(base::Mark::lineage_proposed_again);
  lockstep::FeatureLevel request;
  // A forced member is its cluster's only one, so no other can lack its level.
  const Level level = is_resuming() && forced_id_ != 0 ? config_.understood_level : members()->level();
  request.set_level(to_number(level));
  if (is_resuming() && level >= Level::release_0_7) {
    request.set_resumed_at(static_cast<std::uint64_t>(std::max<std::int64_t>(world_.clock.wall_now().nanoseconds / 1000, 1)));
  }
  lockstep::Lineage& lineage = *request.mutable_lineage();
  lineage.set_id(forced_id_ != 0 ? forced_id_ : draw_lineage(world_.random));
  lineage.set_previous(members()->lineage().id());
  if (forced_id_ == 0) lineage.set_origin(own_claim(base::MemberId::none).origin);
  has_proposed_ = reconciler_->propose_in_term(encode_command(kRaiseLevelCommand, request)).has_value();
}

// --- peers --------------------------------------------------------------------------------------------

std::string Lineage::claim(base::MemberId callee) const { return encode_claim(own_claim(callee)); }

std::optional<std::string> Lineage::mismatch(const LineageClaim& caller) const {
  return lineage_mismatch(own_claim(caller.member), caller);
}

std::optional<std::string> Lineage::refusal(const peer::Hello& hello, const rpc::CallContext& call) {
  const bool is_for_this_member = hello.to == self();
  if (is_for_this_member) note_caller(hello, call);
  const std::optional<std::string_view> text = call.metadata(peer::kLineageName);
  if (!text) return std::nullopt;
  std::optional<LineageClaim> caller = decode_claim(*text);
  if (!caller) return kCorruptClaim;
  caller->knows_other = caller->knows_other && is_for_this_member;
  return mismatch(*caller);
}

std::optional<std::string> Lineage::refusal(std::string_view path, const rpc::CallContext& call) const {
  const std::optional<std::string_view> text = call.metadata(peer::kLineageName);
  if (!text || path == kPeerLineagePath) return std::nullopt;
  const std::optional<LineageClaim> caller = decode_claim(*text);
  if (!caller) return kCorruptClaim;
  // The members that --force-new-cluster has dropped may learn that they are removed.
  const bool is_forced = members() != nullptr && members()->lineage().previous() != 0;
  const bool was_dropped = is_forced && (caller->id & kAncestryBits) == (id() & kAncestryBits);
  if (was_dropped && path == kPeerRemovedPath) return std::nullopt;
  // A single call does not say whether the caller knows a publication of the callee. If it does, it must not get this member's hashes.
  if (is_new() && id() == 0 && !caller->is_new && path != kPeerLevelPath) return "this member has not joined the cluster yet";
  return mismatch(*caller);
}

std::optional<std::string> Lineage::report() const {
  if (member_ == nullptr) return std::nullopt;
  return encode_lineage_report(member_->replica().identity(), id());
}

void Lineage::poll_if_leaderless() {
  const bool is_leaderless = !member_->replica().status().is_led;
  const bool was_leaderless = std::exchange(was_leaderless_, is_leaderless);
  if (is_leaderless && was_leaderless && id() != 0) poll_->ask(id());
}

// The only voter of a cluster has no majority to outvote it. But once it leads, it knows every member that its history ever had. So a
// stranger that has seen it running belongs to another history, in which this member has lost its data.
void Lineage::note_caller(const peer::Hello& hello, const rpc::CallContext& call) {
  // `has_seen` has a checksum over the IDs, so they were not corrupted in transit.
  if (!is_running_ || members() == nullptr || forced_id_ != 0 || !stranger_.empty() || !hello.has_seen.value_or(false)) return;
  // After --force-new-cluster or an upgrade the origin is unknown, and this history may be the one that the operator has chosen.
  const std::uint64_t origin = members()->lineage().origin();
  const replica::Replica& replica = member_->replica();
  const replica::Status status = replica.status();
  const bool leads_alone = replica.configuration().voter_count() == 1 && status.role == raft::Role::leader;
  if (origin == 0 || !leads_alone || status.applied_term != status.term) return;
  const bool is_known = replica.configuration().find(hello.from) != nullptr || replica.first_configuration().find(hello.from) != nullptr ||
                        members()->all().contains(hello.from) || members()->is_removed(hello.from);
  if (is_known) return;

  // An operator restores a backup on purpose, so a single member that is left over does not stop the result.
  strangers_.insert(hello.from);
  if (strangers_.size() < (origin == kEmptyOrigin ? 1U : 2U)) return;
  stranger_ = "member " + to_text(hello.from) + " at " + call.peer_text();
  LineageRecord record = writer_->wanted();
  record.id = id();
  record.is_superseded = true;
  writer_->write(record);
}

}  // namespace node
