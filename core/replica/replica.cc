#include "core/replica/replica.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/mark.h"
#include "core/replica/command.h"
#include "io/measure_list.h"

namespace replica::inline lockstep_internal {

namespace {
// To read a segment takes as long for one as for some.
constexpr std::uint64_t kRecalledAppends = 4;

void report_invalid(const io::World& world, base::MemberId from, std::string_view why) {
  world.observer.log(io::Level::warn, why, {{"remote-peer-id", std::string_view(base::to_text(from))}});
  world.observer.on_event(io::InvalidMessage{from, why});
}

// One message may come from a faulty peer. A leader that keeps sending other committed entries has a majority with another history.
constexpr int kContradictionsMax = 50;

base::Error contradicted_by(base::MemberId leader) {
  return {base::Code::invalid,
          "the leader " + base::to_text(leader) +
              " has committed other entries than this member, so a majority has lost data, for example by going back to older copies of "
              "its disks. Some acknowledged writes may be only in this data directory, so keep a copy. To go on with the cluster's data, "
              "replace this member: remove it, move its data directory away and add it again. To go on with this member's, stop all others "
              "and start it once with --force-new-cluster"};
}

void log_install(io::Observer& observer, std::string_view message, base::EntryId last) {
  observer.log(io::Level::info, message,
               {{"incoming-leader-snapshot-index", static_cast<std::int64_t>(last.index.value())},
                {"incoming-leader-snapshot-term", static_cast<std::int64_t>(last.term.value())}});
}
}  // namespace

Replica::Replica(const io::World& world, Options options, StateMachine& machine, Transport* transport, ReplicaListener& listener)
    : world_(world),
      options_(std::move(options)),
      machine_(machine),
      transport_(transport),
      listener_(listener),
      outgoing_(world, machine, transport, options_.snapshots_max),
      recalls_(*this, kRecalledAppends * options_.flow.append_bytes_max),
      incoming_(world, machine, *this),
      disk_watch_(options_.election_ticks),
      boot_(world, machine, *this) {
  ASSERT(options_.unapplied_entries_max > 0);
  ASSERT(options_.catch_up_entries < options_.kept_entries_max);
}

Replica::~Replica() {
  if (transport_ != nullptr) transport_->stop();  // it may hold a snapshot that is coming in
}

// --- the end ----------------------------------------------------------------------------------------

void Replica::stop(const base::Error& why) {
  if (stopped_) return;
  world_.observer.on_event(io::Stopped{why.detail});
  halt(why.detail);
  listener_.on_stopped(why);
}

void Replica::halt(const std::string& why) {
  stopped_ = true;
  timer_.disarm();
  pace_timer_.disarm();
  group_commit_timer_.disarm();
  hook_.cancel();
  if (transport_ != nullptr) transport_->stop();
  const std::string detail = "the member stopped: " + why;
  proposals_.refuse_all({base::Code::outcome_unknown, detail});
  reads_.refuse_all({base::Code::unavailable, detail});
}

void Replica::close(io::Completion& done) {
  ASSERT(closing_ == nullptr);
  ASSERT(raft_ != nullptr || stopped_);
  closing_ = &done;
  if (!stopped_) halt("shutdown was requested");
  if (writer_ != nullptr) return writer_->close(done);
  world_.loop.on_next_turn(hook_);
}

void Replica::on_log_failed(const base::Error& error) { stop(error); }
void Replica::on_failed(const base::Error& error) { on_store_failed(error); }

// --- requests ---------------------------------------------------------------------------------------

base::Status Replica::gate(std::uint64_t unapplied_entries_max) const {
  if (!is_running() || is_fenced_) return base::fail(base::Code::unavailable, "the member is not running");
  // Etcd's gate (behaviour reference §9): what the group has agreed on faster than this member applies it.
  const std::uint64_t unapplied = raft_->committed().since(applied_.index);
  if (unapplied > unapplied_entries_max) {
    world_.observer.reached(base::Mark::gate_unapplied);
    return base::fail(base::Code::overloaded, std::to_string(unapplied) + " committed entries are waiting to be applied");
  }
  const raft::Log& log = raft_->log();
  if (pace_.is_too_long(proposals_.entry_count(), proposals_.size_bytes())) {
    return base::fail(base::Code::overloaded, "writes are throttled until a lagging member catches up, and the queue is full");
  }
  if (log.entry_count() + proposals_.entry_count() >= options_.kept_entries_max ||
      log.size_bytes() + proposals_.size_bytes() >= options_.kept_bytes_max) {
    world_.observer.reached(base::Mark::gate_kept);
    return base::fail(base::Code::overloaded, "the Raft log is full and cannot be truncated until the store catches up");
  }
  return {};
}

base::Status Replica::propose(std::string_view command, std::string_view user, std::uint64_t auth_revision,
                              Proposal& proposal) {
  if (base::Status open = gate_for(proposal.connection()); !open) return open;
  proposals_.add(command, user, auth_revision, proposal);
  wake();
  return {};
}

void Replica::abandon(Proposal& proposal) { proposals_.abandon(proposal); }

void Replica::read_index(ReadWait& wait) {
  ASSERT(is_running());
  reads_.add(wait);
  wake();
}

void Replica::transfer_leadership(base::MemberId to) {
  ASSERT(is_running());
  step(raft::TransferLeadership{to});
  wake();
}

base::Status Replica::propose_configuration(raft::Configuration target) {
  ASSERT(is_running());
  if (raft_->role() != raft::Role::leader) return base::fail(base::Code::not_leader, "this member is not the leader");
  output_.clear();
  raft_->step(raft::ProposeConfiguration{std::move(target)}, output_);
  const bool is_refused = output_.proposal_refused;
  perform();
  wake();
  if (!is_refused) return {};
  return base::fail(base::Code::overloaded, "a membership change or leadership transfer is in progress, or the leader was only just elected");
}

base::Status Replica::append_amendment(std::string_view command) {
  ASSERT(is_running());
  ASSERT(apply_gate_ != nullptr && apply_gate_->amended_entry(command).has_value());
  if (raft_->role() != raft::Role::leader) return base::fail(base::Code::not_leader, "this member is not the leader");
  raft::Propose propose{{{base::EntryKind::command, std::make_shared<const std::string>(encode_command({}, command))}}};
  stamp(propose.items);
  step(std::move(propose));
  wake();
  if (!output_.proposal_refused) return {};
  return base::fail(base::Code::overloaded, "a leadership transfer is in progress, or too many entries are uncommitted");
}

base::MemberId Replica::successor(const std::set<base::MemberId>& asked) const {
  return is_running() ? raft_->successor(asked) : base::MemberId::none;
}

void Replica::hasten_election(std::uint32_t ticks) {
  ASSERT(is_running());
  ASSERT(ticks < options_.election_ticks);
  for (std::uint32_t i = 0; i < ticks; ++i) step(raft::Tick{election_jitter_ticks()});
  wake();
}

std::uint64_t Replica::record_overhead_bytes(std::string_view user) { return encode_command({0, user, 0}, {}).size(); }

const raft::Configuration& Replica::configuration() const {
  ASSERT(raft_ != nullptr);
  return raft_->configuration();
}

const raft::Configuration& Replica::settled_configuration() const {
  ASSERT(raft_ != nullptr);
  return raft_->is_configuration_certain() ? raft_->configuration() : raft_->configuration_at(raft_->committed());
}

bool Replica::has_applied_configuration() const {
  ASSERT(raft_ != nullptr);
  return raft_->configuration_index() <= applied_.index;
}

const raft::Configuration& Replica::first_configuration() const {
  ASSERT(raft_ != nullptr);
  return raft_->configuration_at(raft_->log().last_dropped().index);
}

std::optional<base::LogIndex> Replica::matched(base::MemberId member) const {
  if (!is_running() || raft_->role() != raft::Role::leader) return std::nullopt;
  if (member == identity_.member) return raft_->persisted().index;
  const raft::Progress* const progress = raft_->progress(member);
  return progress == nullptr ? std::nullopt : std::optional(progress->matched());
}

Status Replica::status() const {
  if (raft_ == nullptr) return {};
  return {raft_->role(), raft_->term(), raft_->leader(), raft_->committed(), applied_.index, applied_.term, raft_->is_led(),
          raft_->log().last().index, raft_->persisted().index};
}

// --- turns ------------------------------------------------------------------------------------------

void Replica::wake() {
  if (awake_) return;
  awake_ = true;
  world_.loop.at_end_of_turn(hook_);
}

void Replica::on_end_of_turn() {
  awake_ = false;
  hurry_ = false;
  if (closing_ != nullptr) return closing_->complete({});
  if (!is_running()) return;
  take_arrived();
  if (is_fenced_) on_fenced_turn();
  if (!holds_proposals()) {
    release_forwards();
    if (stopped_) return;
    if (!is_fenced_ || raft_->role() != raft::Role::leader) flush_proposals();
  }
  flush_reads();
  apply_slice();
  if (stopped_) return;
  writer_->flush(raft_->committed());
  timeline_.reached(Milestone::write_begun, writer_->last_taken(), world_.clock.now());
}

void Replica::on_timer() {
  if (!is_running()) return;
  world_.clock.arm(timer_, world_.clock.now() + options_.tick_interval);
  is_refused_ = false;
  if (is_fenced_) return on_fenced_tick();
  watch_heartbeats();
  for (const base::MemberId peer : outgoing_.take_failed()) step(raft::SnapshotOver{peer});
  step(raft::Tick{election_jitter_ticks()});
  look_after_recipients();
  ask_again();
  watch_disk();
  // Whoever waits for what was passed on has given up by then: it would take effect when nobody expects it any more.
  if (proposals_.tick(2 * options_.election_ticks)) world_.observer.reached(base::Mark::passed_on_forgotten);
  wake();
}

// They leave with each tick of a leader. As for etcd, one that comes after two intervals was late for everybody.
void Replica::watch_heartbeats() {
  const base::Instant last = std::exchange(ticked_at_, world_.clock.now());
  const bool has_led = std::exchange(ticked_as_leader_, raft_->role() == raft::Role::leader);
  if (!has_led || !ticked_as_leader_ || ticked_at_ - last <= 2 * options_.tick_interval) return;
  world_.observer.measures().add(io::Count::late_heartbeats, raft_->configuration().members.size() - 1);
  for (const raft::Member& member : raft_->configuration().members) {
    if (member.id == identity_.member) continue;
    world_.observer.log(io::Level::warn, "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
                        {{"to", base::to_text(member.id)},
                         {"heartbeat-interval", base::duration_text(options_.tick_interval)},
                         {"expected-duration", base::duration_text(2 * options_.tick_interval)},
                         {"exceeded-duration", base::duration_text(ticked_at_ - last - 2 * options_.tick_interval)}});
  }
}

void Replica::watch_disk() {
  // A log may also be full of what nobody commits, since too few of the others have it. To hand over then helps nobody, and breaks off the
  // snapshot that one of them waits for.
  const bool store_is_behind = durable_.applied < raft_->committed() && !is_held_;
  if (disk_watch_.tick(writer_->write_under_way(), store_is_behind && !gate() && !pace_.rate(), durable_)) return;
  const base::MemberId to = successor();
  if (to == base::MemberId::none) return;  // somebody may answer by the next tick
  disk_watch_.reset();
  world_.observer.reached(base::Mark::disk_hands_over);
  world_.observer.log(io::Level::warn, "disk has stalled for at least an election timeout; transferring leadership",
                      {{"transferee-member-id", std::string_view(base::to_text(to))}});
  transfer_leadership(to);
}

// One draw per term, so that a member's timeout in a term is a decision with a name.
std::uint32_t Replica::election_jitter_ticks() {
  if (!has_jitter_ || jitter_term_ != raft_->term()) {
    has_jitter_ = true;
    jitter_term_ = raft_->term();
    const std::uint64_t draw = world_.random.draw("election-jitter", {jitter_term_.value()});
    jitter_ticks_ = static_cast<std::uint32_t>(io::below(draw, options_.election_ticks));
  }
  return jitter_ticks_;
}

void Replica::on_log_written(const raft::Persisted& persisted, std::vector<raft::Outbound> promises) {
  if (alone_ && !stopped_) return begin(*std::exchange(alone_, std::nullopt), std::nullopt);
  if (!is_running()) return;
  world_.observer.on_event(io::LogSynced{persisted.last.index});
  timeline_.reached(Milestone::synced, persisted.last.index, world_.clock.now());
  send(promises);
  step(persisted);
  const bool is_store_named = !writer_->is_installing() && !writer_->has_waiting_store_mark();
  if (incoming_.waits_for_log() && is_store_named && !is_fenced_) incoming_.install();
  wake();
}

// --- the others -------------------------------------------------------------------------------------

void Replica::on_message(base::MemberId from, raft::Message message) {
  ASSERT(!std::holds_alternative<raft::Snapshot>(message));  // its state comes first
  // Of whom this member's own configuration does not know as well: one that joins reads in its log how the group began, and is led by
  // members that came later (thesis §4.1). Whom to listen to at all is the transport's to know.
  if (auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    world_.observer.on_event(io::Forwarding{io::Forwarding::Step::received, from, first_command(*proposal)});
    if (is_running() && !proposal->items.empty() && options_.group_commit_interval > base::Duration()) {
      held_forwards_.emplace_back(from, std::move(*proposal));
      if (group_commit_.is_full(forwarded_load())) release_forwards();  // the end of the turn must not get unbounded work
      return wake();
    }
  }
  receive(from, std::move(message));
}

void Replica::receive(base::MemberId from, raft::Message message) {
  if (!is_running()) return;
  if (is_fenced_ && ignore_when_fenced(message)) return wake();
  if (!has_room_for(message)) {
    world_.observer.reached(base::Mark::append_without_room);
    return machine_.want_durable();  // it may not know that the log waits for it
  }
  if (auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    const auto is_harmful = [this](const raft::ProposalItem& item) {
      if (item.kind != base::EntryKind::command || item.data == nullptr) return true;
      const base::Result<DecodedCommand> command = decode_command(*item.data);
      return !command || !machine_.is_applicable(command->bytes);
    };
    if (std::erase_if(proposal->items, is_harmful) > 0) report_invalid(world_, from, "dropped a forwarded proposal that members could not apply");
  }
  if (pass_on(message) || slow_down(message)) return wake();
  if (auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) stamp(proposal->items);
  const auto* const append = std::get_if<raft::Append>(&message);
  const bool is_of_quorum = append != nullptr && append->committed > append->previous.index;
  const base::LogIndex committed = raft_->committed();
  is_asked_to_lead_ = std::holds_alternative<raft::TimeoutNow>(message);
  const raft::Input input = raft::Received{from, std::move(message)};
  step(input);
  is_asked_to_lead_ = false;
  // The leader has too many uncommitted bytes. The sender never repeats a proposal, so it waits like the leader's own.
  const auto* const forwarded = std::get_if<raft::ForwardedProposal>(&std::get<raft::Received>(input).message);
  if (forwarded != nullptr && output_.proposal_refused) proposals_.add(*forwarded);
  if (output_.message_ignored) {
    report_invalid(world_, from, "ignored a raft message that contradicts this member's log or leader; has its sender lost data?");
  }
  if (raft_->committed() > committed) contradiction_count_ = 0;
  if (is_of_quorum && output_.message_ignored) ++contradiction_count_;
  if (contradiction_count_ == kContradictionsMax) return stop(contradicted_by(from));
  wake();
}

void Replica::on_unreachable(base::MemberId peer) {
  if (!is_running()) return;
  step(raft::Unreachable{peer});
  wake();
}

// What would make the log longer than it may be is lost: its sender comes again, or has a limit of its own. But when the store holds all
// that is known to be committed, waiting makes no room: what comes may replace a tail that lost, or commit it.
bool Replica::has_room_for(const raft::Message& message) const {
  if (std::holds_alternative<raft::ForwardedProposal>(message)) return gate_for(0).has_value();
  const auto* append = std::get_if<raft::Append>(&message);
  if (append == nullptr || append->entries.empty() || durable_.applied >= raft_->committed()) return true;
  // Each election and each amendment adds an entry to the leader's log, however full it is. A held entry may wait for the last of them.
  const base::Entry& first = append->entries.front();
  if (is_held_ && (first.kind != base::EntryKind::command || entry_amended_by(first, *apply_gate_))) return true;
  return !is_log_full() || (!is_held_ && !is_fenced_ && machine_.withholds_changes());
}

// Only an amendment can release a held entry, and that may come after a whole log of the leader's.
bool Replica::is_log_full() const {
  const std::uint64_t logs = is_held_ ? 2 : 1;
  return raft_->log().entry_count() / logs >= options_.kept_entries_max || raft_->log().size_bytes() / logs >= options_.kept_bytes_max;
}

bool Replica::passes_held_entry(base::EntryId snapshot_last) const { return is_held_ && snapshot_last.index > applied_.index; }

void Replica::step(const raft::Input& input) {
  output_.clear();
  raft_->step(input, output_);
  perform();
}

void Replica::perform() {
  if (output_.hard_state && output_.hard_state->voted_for != base::MemberId::none && output_.hard_state->voted_for != identity_.member) {
    world_.observer.on_event(io::VoteGiven{output_.hard_state->term, output_.hard_state->voted_for});
  }
  world_.observer.reached(output_.marks);
  if (output_.install) begin_install(*output_.install);
  writer_->add(output_);
  if (apply_gate_ != nullptr && !output_.entries.empty()) {
    amendments_.add(output_.entries, *apply_gate_);
    first_new_ = std::min(first_new_, output_.entries.front().id.index);  // the entries that they replace were never committed
  }
  for (const base::Entry& entry : output_.entries) world_.observer.on_event(io::Appended{entry.id, entry.kind, entry.bytes()});
  if (!output_.entries.empty()) timeline_.reached(Milestone::appended, output_.entries.back().id.index, world_.clock.now());
  send(output_.messages);
  send(output_.after_persist);  // what had nothing to wait for
  for (const raft::ReadReady& ready : output_.reads) reads_.on_ready(ready);
  for (const base::MemberId peer : output_.snapshots) {
    send_snapshot(peer);
    if (stopped_) return;
  }
  for (const raft::Recall& recall : output_.recalls) recalls_.ask(recall, writer_->log());
  // reads_refused: they are asked again, or refused when there is another leader.
  observe_commits();
  tell_part();
  tell_configuration();
  outgoing_.cancel_needless(*raft_);
}

void Replica::send(std::vector<raft::Outbound>& messages) {
  if (messages.empty()) return;
  ASSERT(transport_ != nullptr);
  for (raft::Outbound& one : messages) {
    if (apply_gate_ != nullptr) amendments_.limit_commit(one.message);
    transport_->send(one.to, std::move(one.message));
  }
  messages.clear();
}

void Replica::tell_part() {
  const raft::Role role = raft_->role();
  const io::Part part = role == raft::Role::leader      ? io::Part::leader
                        : role == raft::Role::candidate ? io::Part::candidate
                                                        : io::Part::follower;
  const io::PartTaken now{raft_->term(), part, identity_.member, raft_->leader(), is_asked_to_lead_};
  if (now.term != part_told_.term || now.part != part_told_.part || now.leader != part_told_.leader) {
    if (part == io::Part::candidate) {
      world_.observer.log(io::Level::info, base::to_text(now.self) + " became candidate at term " + base::to_text(now.term));
    }
    part_told_ = now;
    world_.observer.on_event(now);
  }
  if (role == raft::Role::leader) led_term_ = raft_->term();
  const base::MemberId leader = raft_->leader();
  const bool is_same = leader == leader_told_ && (leader == base::MemberId::none || leader_term_told_ == raft_->term());
  if (is_same) return;
  leader_told_ = leader;
  leader_term_told_ = raft_->term();
  // Etcd's words (behaviour reference §9): a question that was asked of another leader is not asked again.
  if (leader != base::MemberId::none) {
    reads_.refuse_under_way({base::Code::not_leader, "the leader changed while the ReadIndex request was in flight"});
  }
  listener_.on_leader(leader);
}

void Replica::tell_configuration() {
  const bool is_certain = raft_->is_configuration_certain();
  if (configurations_told_ == raft_->configuration_count() && is_certain_told_ == is_certain) return;
  configurations_told_ = raft_->configuration_count();
  is_certain_told_ = is_certain;
  listener_.on_configuration();
}

// --- proposals and reads ----------------------------------------------------------------------------

GroupCommit::Load Replica::forwarded_load() const {
  GroupCommit::Load load;
  for (const auto& [from, proposal] : held_forwards_) {
    load.queued_entries += proposal.items.size();
    for (const raft::ProposalItem& item : proposal.items) load.queued_bytes += item.data != nullptr ? item.data->size() : 0;
  }
  return load;
}

// The caller runs or requests the end of the turn, which must not run twice.
void Replica::release_forwards() {
  const bool was_awake = std::exchange(awake_, true);
  for (auto& [from, proposal] : std::exchange(held_forwards_, {})) receive(from, std::move(proposal));
  awake_ = was_awake;
}

bool Replica::holds_proposals() {
  if (raft_->role() != raft::Role::leader || options_.group_commit_interval == base::Duration()) return false;
  if (is_refused_ || is_fenced_ || pace_.rate() || raft_->is_handing_over()) return false;  // they wait for something else
  GroupCommit::Load load = forwarded_load();
  load.uncommitted_entries = raft_->log().last().index.since(raft_->committed());
  load.queued_entries += proposals_.entry_count();
  load.queued_bytes += proposals_.size_bytes();
  const std::optional<base::Instant> deadline = group_commit_.hold_until(load, world_.clock.now());
  if (deadline) world_.clock.arm(group_commit_timer_, *deadline);
  else group_commit_timer_.disarm();
  return deadline.has_value();
}

void Replica::flush_proposals() {
  const bool has_leader = raft_->leader() != base::MemberId::none;
  // The leader's next heartbeat, or the next tick, comes here again.
  if (has_leader && raft_->role() != raft::Role::leader && !transport_->can_forward(raft_->leader())) return;
  if (proposals_.has_passed_on() && has_leader && !raft_->is_handing_over()) {
    raft::Propose passed_on = proposals_.take_passed_on();
    stamp(passed_on.items);
    step(std::move(passed_on));
  }
  while (!proposals_.is_queue_empty() && !is_refused_ && raft_->leader() != base::MemberId::none) {
    const bool leads = raft_->role() == raft::Role::leader;
    const Rate room = leads ? room_for_proposals() : Rate{RateLimiter::kAny, options_.forward_bytes_max};
    if (room.entries == 0) return;
    is_refused_ = !propose_queued(room);
  }
}

bool Replica::propose_queued(const Rate& room) {
  Proposals::Batch batch = proposals_.next_batch(room.bytes, room.entries);
  if (batch.propose.items.empty()) {
    proposals_.drop(batch);
    return true;
  }
  stamp(batch.propose.items);
  output_.clear();
  raft_->step(batch.propose, output_);
  const bool is_taken = !output_.proposal_refused;
  if (is_taken) proposals_.drop(batch);
  if (is_taken) pace_.spend(batch.propose.items.size(), batch.size_bytes);
  perform();
  return is_taken;
}

void Replica::stamp(std::vector<raft::ProposalItem>& items) {
  if (!machine_.stamps_commands() || raft_->role() != raft::Role::leader) return;
  for (raft::ProposalItem& item : items) {
    auto record = std::make_shared<std::string>(*item.data);
    const base::Result<DecodedCommand> command = decode_command(*record);
    ASSERT(command.has_value());  // this member encoded it, or checked it on arrival
    machine_.stamp(std::span(*record).last(command->bytes.size()));
    item.data = std::move(record);
  }
}

// A leader that hands over takes no proposals, and one that has done so may still be sent some: its followers hear of the next leader
// a little later. They go on to that one, each as what it was: one message on its way. Nobody else passes anything on, so they cannot
// go in circles.
bool Replica::pass_on(const raft::Message& message) {
  const auto* proposal = std::get_if<raft::ForwardedProposal>(&message);
  if (proposal == nullptr || proposal->term != led_term_) return false;
  const bool leads = raft_->role() == raft::Role::leader && raft_->term() == led_term_;
  if (leads && !raft_->is_handing_over()) return false;
  world_.observer.reached(base::Mark::proposal_passed_on);
  proposals_.add_passed_on(*proposal);
  return true;
}

void Replica::flush_reads() {
  if (raft_->leader() == base::MemberId::none) return;
  if (const std::optional<raft::ReadToken> token = reads_.ask()) step(raft::ReadRequest{*token});
}

void Replica::ask_again() {
  reads_.forget_abandoned();
  if (raft_->role() == raft::Role::leader || raft_->leader() == base::MemberId::none) return;
  for (const raft::ReadToken token : reads_.ask_again(options_.read_retry_ticks)) {
    world_.observer.reached(base::Mark::read_asked_again);
    world_.observer.measures().add(io::Count::slow_read_indexes);
    world_.observer.log(io::Level::warn, "waiting for ReadIndex response took too long, retrying",
                        {{"retry-timeout", base::duration_text(options_.read_retry_ticks * options_.tick_interval)}});
    step(raft::ReadRequest{token});
  }
}

// --- snapshots --------------------------------------------------------------------------------------

void Replica::send_snapshot(base::MemberId to) {
  if (!is_running() || is_fenced_ || raft_->progress(to) == nullptr) return;
  if (const base::Status begun = outgoing_.begin(to, *raft_); !begun) on_store_failed(begun.error());
}

void Replica::on_snapshot_over(base::MemberId peer, base::Status status) {
  if (!is_running()) return;
  const base::Result<bool> arrived = outgoing_.on_over(peer, status);
  if (!arrived) return on_store_failed(arrived.error());
  if (!*arrived) return;
  step(raft::SnapshotOver{peer});
  wake();
}

std::unique_ptr<SnapshotSink> Replica::on_snapshot_offered(base::MemberId from, const raft::Snapshot& snapshot) {
  if (!is_running()) return nullptr;
  if (!incoming_.is_free()) {
    world_.observer.reached(base::Mark::snapshot_declined_busy);
    return nullptr;
  }
  if (is_fenced_) return receive_when_fenced(from, snapshot);
  const bool is_in_log = snapshot.last.index <= raft_->committed() || raft_->log().contains(snapshot.last);
  if (snapshot.term < raft_->term() || (is_in_log && !passes_held_entry(snapshot.last))) {
    // Raft has no use for its state, and says so, or how far it is: the leader would offer it again and again.
    world_.observer.reached(base::Mark::snapshot_declined);
    step(raft::Received{from, snapshot});
    wake();
    return nullptr;
  }
  if (apply_gate_ != nullptr && !apply_gate_->accepts_snapshot(from)) return nullptr;
  return incoming_.receive({from, snapshot}, durable_.generation);
}

void Replica::on_snapshot_arrived() { wake(); }

// Now that nothing of it can be lost any more raft may hear of it.
void Replica::take_arrived() {
  const std::optional<IncomingSnapshot::Arrived> what = incoming_.take_arrived();
  if (what) step(raft::Received{what->from, what->snapshot});
  if (!what || incoming_.is_installing()) return;
  // A leader may be reading its store for others.
  const bool is_way_out = passes_held_entry(what->snapshot.last) && raft_->role() != raft::Role::leader;
  if (is_fenced_ || is_way_out) name_new_store(what->snapshot.last);
}

// Raft wants it: its log begins behind it from now on.
void Replica::begin_install(const raft::Snapshot& snapshot) {
  const base::StoreMark store = incoming_.begin_install();
  ASSERT(store.applied == snapshot.last.index);
  amendments_.truncate_after(base::LogIndex());
  base::LogStart start{snapshot.last, raft::encode(snapshot.configuration)};
  world_.observer.on_event(io::LogReplaced{snapshot.last, start.configuration});
  commit_observed_ = std::max(commit_observed_, snapshot.last.index);
  log_install(world_.observer, "applying snapshot", snapshot.last);
  writer_->add_install(std::move(start), store);
}

void Replica::on_snapshot_installed(const base::Result<base::StoreMark>& store) {
  if (!is_running()) return;
  if (!store) return on_store_failed(store.error());
  durable_ = *store;
  applied_ = {raft_->log().term_at(durable_.applied), durable_.applied};
  ASSERT(machine_.applied() == applied_.index);
  world_.observer.on_event(io::Installed{applied_, durable_, machine_.state_hash()});
  log_install(world_.observer, "applied snapshot", applied_);
  wake();
}

}  // namespace replica
