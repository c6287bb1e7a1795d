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

}  // namespace

Replica::Replica(const io::World& world, Options options, StateMachine& machine, Transport* transport, ReplicaListener& listener)
    : world_(world),
      listener_(listener),
      driver_(world, std::move(options), machine, transport,
              {[this] { perform(); }, [this] { on_end_of_turn(); }, io::call_to<&Replica::on_failed>(this)}),
      boot_(world, machine, io::call_to<&Replica::on_booted>(this)) {}

Replica::~Replica() {
  if (driver_.transport != nullptr) driver_.transport->stop();  // it may hold a snapshot that is coming in
  driver_.destroy_log();
}

void Replica::check_invariants() const {
  driver_.check_invariants();
  ASSERT(tick_timer_.is_armed() == is_running());
  if (!is_running()) return;
  applier_.check_invariants();
  snapshots_.check_invariants();
  proposer_.check_invariants();
  repairer_.check_invariants();
}

// --- the end ----------------------------------------------------------------------------------------

void Replica::stop(const base::Error& why) {
  if (driver_.is_stopped()) return;
  world_.observer.on_event(io::Stopped{why.detail});
  halt(why.detail);
  listener_.on_stopped(why);
}

void Replica::halt(const std::string& why) {
  tick_timer_.disarm();
  proposer_.stop();
  driver_.stop();
  if (driver_.transport != nullptr) driver_.transport->stop();
  const std::string detail = "the member stopped: " + why;
  proposer_.proposals().refuse_all({base::Code::outcome_unknown, detail});
  reads_.refuse_all({base::Code::unavailable, detail});
}

void Replica::close(io::Completion& done) {
  ASSERT(closing_ == nullptr);
  ASSERT(driver_.has_raft() || driver_.is_stopped());
  closing_ = &done;
  if (!driver_.is_stopped()) halt("shutdown was requested");
  if (driver_.has_log()) return driver_.writer().close(done);
  driver_.request_last_turn();
}

// --- requests ---------------------------------------------------------------------------------------

void Replica::read_index(ReadWait& wait) {
  ASSERT(is_running());
  reads_.add(wait);
  driver_.wake();
}

void Replica::transfer_leadership(base::MemberId to) {
  ASSERT(is_running());
  driver_.step(raft::TransferLeadership{to});
  driver_.wake();
}

base::Status Replica::propose_configuration(raft::Configuration target) {
  ASSERT(is_running());
  if (!driver_.leads()) return base::fail(base::Code::not_leader, "this member is not the leader");
  const bool is_refused = driver_.begin_step(raft::ProposeConfiguration{std::move(target)}).proposal_refused;
  driver_.finish_step();
  driver_.wake();
  if (!is_refused) return {};
  return base::fail(base::Code::overloaded, "a membership change or leadership transfer is in progress, or the leader was only just elected");
}

base::MemberId Replica::successor(const std::set<base::MemberId>& asked) const {
  return is_running() ? raft().successor(asked) : base::MemberId::none;
}

void Replica::hasten_election(std::uint32_t ticks) {
  ASSERT(is_running());
  ASSERT(ticks < driver_.options.election_ticks);
  for (std::uint32_t i = 0; i < ticks; ++i) driver_.step(raft::Tick{election_jitter_ticks()});
  driver_.wake();
}

std::uint64_t Replica::record_overhead_bytes(std::string_view user) {
  static const std::uint64_t kWithoutUser = encode_command({0, {}, 0}, {}).size();
  return kWithoutUser + user.size();
}

const raft::Configuration& Replica::configuration() const {
  ASSERT(driver_.has_raft());
  return raft().configuration();
}

const raft::Configuration& Replica::settled_configuration() const {
  ASSERT(driver_.has_raft());
  return raft().is_configuration_certain() ? raft().configuration() : raft().configuration_at(raft().committed());
}

bool Replica::has_applied_configuration() const {
  ASSERT(driver_.has_raft());
  return raft().configuration_index() <= applied();
}

const raft::Configuration& Replica::first_configuration() const {
  ASSERT(driver_.has_raft());
  return raft().configuration_at(raft().log().last_dropped().index);
}

std::optional<base::LogIndex> Replica::matched(base::MemberId member) const {
  if (!is_running() || !driver_.leads()) return std::nullopt;
  if (member == identity().member) return raft().persisted().index;
  const raft::Progress* const progress = raft().progress(member);
  return progress == nullptr ? std::nullopt : std::optional(progress->matched());
}

Status Replica::status() const {
  if (!driver_.has_raft()) return {};
  return {raft().role(), raft().term(), raft().leader(), raft().committed(), applied(), applier_.applied().term, raft().is_led(),
          raft().log().last().index, raft().persisted().index};
}

// --- turns and ticks --------------------------------------------------------------------------------

void Replica::on_end_of_turn() {
  if (closing_ != nullptr) return closing_->complete({});
  if (!is_running()) return;
  snapshots_.take_arrived();
  if (is_fenced()) repairer_.on_fenced_turn();
  else snapshots_.withhold_entries_without_outcome();
  if (!proposer_.waits_for_group_commit()) {
    release_forwards();
    if (driver_.is_stopped()) return;
    proposer_.flush();
    if (driver_.is_stopped()) return;
  }
  if (raft().leader() != base::MemberId::none) {
    if (const std::optional<raft::ReadToken> token = reads_.ask()) driver_.step(raft::ReadRequest{*token});
  }
  apply_slice();
  if (driver_.is_stopped()) return;
  driver_.writer().flush(raft().committed());
  driver_.timeline.reached(Milestone::write_begun, driver_.writer().last_taken(), world_.clock.now());
}

// Applies entries, and then serves the reads that have waited for them.
void Replica::apply_slice() {
  const bool was_fenced = is_fenced();
  const base::LogIndex applied_before = applied();
  applier_.apply_slice(proposer_.proposals());
  if (was_fenced || driver_.is_stopped()) return;
  if (applied() != applied_before) proposer_.on_applied();
  const bool has_more_readers = reads_.answer(applied(), driver_.options.readers_per_turn);
  if (has_more_readers) world_.observer.reached(base::Mark::readers_put_off);
  if ((applier_.has_more() || has_more_readers) && !driver_.is_stopped()) driver_.hurry();
}

void Replica::on_tick() {
  if (!is_running()) return;
  world_.clock.arm(tick_timer_, world_.clock.now() + driver_.options.tick_interval);
  proposer_.begin_tick();
  if (is_fenced()) {
    // A sound member should win the election. But this one's log may be the only one that can.
    driver_.step(raft::Tick{election_jitter_ticks() + 2 * driver_.options.election_ticks});
    proposer_.end_tick();
    return driver_.wake();
  }
  watch_heartbeats();
  snapshots_.report_failed();
  driver_.step(raft::Tick{election_jitter_ticks()});
  if (!driver_.leads()) proposer_.proposals().pass_on_forwarded();
  proposer_.set_rate(snapshots_.look_after_recipients());
  snapshots_.truncate_log();
  repairer_.drop_damaged_entries();
  repeat_reads();
  watch_disk();
  // Whoever waits for what was passed on has given up by then: it would take effect when nobody expects it any more.
  if (proposer_.end_tick()) world_.observer.reached(base::Mark::passed_on_forgotten);
  driver_.wake();
}

// They leave with each tick of a leader. As for etcd, one that comes after two intervals was late for everybody.
void Replica::watch_heartbeats() {
  const base::Duration interval = driver_.options.tick_interval;
  const std::optional<base::Instant> last = std::exchange(led_at_, driver_.leads() ? std::optional(world_.clock.now()) : std::nullopt);
  if (!last || !led_at_ || *led_at_ - *last <= 2 * interval) return;
  world_.observer.measures().add(io::Count::late_heartbeats, configuration().members.size() - 1);
  for (const raft::Member& member : configuration().members) {
    if (member.id == identity().member) continue;
    world_.observer.log(io::Level::warn, "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
                        {{"to", base::to_text(member.id)},
                         {"heartbeat-interval", base::duration_text(interval)},
                         {"expected-duration", base::duration_text(2 * interval)},
                         {"exceeded-duration", base::duration_text(*led_at_ - *last - 2 * interval)}});
  }
}

void Replica::repeat_reads() {
  const Options& options = driver_.options;
  reads_.forget_abandoned();
  if (driver_.leads() || raft().leader() == base::MemberId::none) return;
  for (const raft::ReadToken token : reads_.ask_again(options.read_retry_ticks)) {
    world_.observer.reached(base::Mark::read_asked_again);
    world_.observer.measures().add(io::Count::slow_read_indexes);
    world_.observer.log(io::Level::warn, "waiting for ReadIndex response took too long, retrying",
                        {{"retry-timeout", base::duration_text(options.read_retry_ticks * options.tick_interval)}});
    driver_.step(raft::ReadRequest{token});
  }
}

void Replica::watch_disk() {
  // A log may also be full of what nobody commits, since too few of the others have it. To hand over then helps nobody, and breaks off the
  // snapshot that one of them waits for.
  const bool store_is_behind = applier_.durable().applied < raft().committed() && !applier_.is_held();
  // An evaluator holds commands back long before the gate closes.
  const bool is_refusing = store_is_behind && (!gate() || proposer_.proposals().has_held()) && !proposer_.is_throttled();
  // A healthy store would otherwise wait for its next checkpoint, and look stalled.
  if (is_refusing && proposer_.proposals().has_held()) driver_.machine.want_durable();
  if (disk_watch_.tick(driver_.writer().write_under_way(), is_refusing, applier_.durable())) return;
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
  if (jitter_term_ != raft().term()) {
    jitter_term_ = raft().term();
    const std::uint64_t draw = world_.random.draw("election-jitter", {jitter_term_->value()});
    jitter_ticks_ = static_cast<std::uint32_t>(io::below(draw, driver_.options.election_ticks));
  }
  return jitter_ticks_;
}

// --- the disks --------------------------------------------------------------------------------------

void Replica::on_log_written(const raft::Persisted& persisted, std::vector<raft::Outbound> promises) {
  if (alone_ && !driver_.is_stopped()) return begin(*std::exchange(alone_, std::nullopt), std::nullopt);
  if (!is_running()) return;
  world_.observer.on_event(io::LogSynced{persisted.last.index});
  driver_.timeline.reached(Milestone::synced, persisted.last.index, world_.clock.now());
  send(promises);
  driver_.step(persisted);
  snapshots_.on_log_written();
  driver_.wake();
}

void Replica::on_durable(const base::StoreMark& mark) {
  if (!is_running() || is_fenced() || is_installing()) return;  // of a store that has had its day
  applier_.on_durable(mark);
  snapshots_.truncate_log();
  driver_.wake();
}

void Replica::on_room() {
  if (is_running()) driver_.wake();
}

void Replica::on_failed(const base::Error& error) {
  if (!repairer_.outlives(error)) stop(error);
}

// --- the others -------------------------------------------------------------------------------------

void Replica::on_message(base::MemberId from, raft::Message message) {
  ASSERT(!std::holds_alternative<raft::Snapshot>(message));  // its state comes first
  // Of whom this member's own configuration does not know as well: one that joins reads in its log how the group began, and is led by
  // members that came later (thesis §4.1). Whom to listen to at all is the transport's to know.
  if (auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    world_.observer.on_event(io::Forwarding{io::Forwarding::Step::received, from, first_command(*proposal)});
    if (proposer_.hold(from, *proposal)) {
      if (proposer_.is_holding_full_batch()) release_forwards();  // the end of the turn must not get unbounded work
      return driver_.wake();
    }
  }
  receive(from, std::move(message));
}

// The caller runs or requests the end of the turn, which must not run twice.
void Replica::release_forwards() {
  driver_.without_waking([this] {
    for (auto& [from, proposal] : proposer_.take_held()) receive(from, std::move(proposal));
  });
}

void Replica::receive(base::MemberId from, raft::Message message) {
  if (!is_running()) return;
  if (is_fenced() && ignore_when_fenced(message)) return driver_.wake();
  auto* const proposal = std::get_if<raft::ForwardedProposal>(&message);
  if (proposal != nullptr ? !proposer_.has_room_for_forwarded() : !applier_.has_room_for(message)) {
    world_.observer.reached(base::Mark::append_without_room);
    return driver_.machine.want_durable();  // it may not know that the log waits for it
  }
  if (proposal != nullptr && !proposer_.prepare(from, *proposal)) return driver_.wake();
  const auto* const append = std::get_if<raft::Append>(&message);
  const bool is_of_quorum = append != nullptr && append->committed > append->previous.index;
  const base::LogIndex committed = raft().committed();
  is_asked_to_lead_ = std::holds_alternative<raft::TimeoutNow>(message);
  const raft::Input input = raft::Received{from, std::move(message)};
  driver_.step(input);
  is_asked_to_lead_ = false;
  const raft::Output& output = driver_.output();
  // The leader has too many uncommitted bytes.
  const auto* const forwarded = std::get_if<raft::ForwardedProposal>(&std::get<raft::Received>(input).message);
  if (forwarded != nullptr && output.proposal_refused) proposer_.requeue(*forwarded);
  if (output.message_ignored) {
    driver_.report_invalid(from, "ignored a raft message that contradicts this member's log or leader; has its sender lost data?");
  }
  if (raft().committed() > committed) contradiction_count_ = 0;
  if (is_of_quorum && output.message_ignored) ++contradiction_count_;
  if (contradiction_count_ == kContradictionsMax) return stop(contradicted_by(from));
  driver_.wake();
}

bool Replica::ignore_when_fenced(const raft::Message& message) {
  if (const auto* const proposal = std::get_if<raft::ForwardedProposal>(&message)) {
    proposer_.on_forwarded_when_fenced(*proposal);
    return true;
  }
  return std::holds_alternative<raft::TimeoutNow>(message) || !applier_.has_room_for(message);
}

void Replica::on_unreachable(base::MemberId peer) {
  if (!is_running()) return;
  driver_.step(raft::Unreachable{peer});
  driver_.wake();
}

void Replica::on_snapshot_over(base::MemberId peer, base::Status status) {
  if (is_running()) snapshots_.on_sent(peer, status);
}

std::unique_ptr<SnapshotSink> Replica::on_snapshot_offered(base::MemberId from, const raft::Snapshot& snapshot) {
  return is_running() ? snapshots_.on_offered(from, snapshot) : nullptr;
}

// --- Raft's outputs ---------------------------------------------------------------------------------

void Replica::perform() {
  raft::Output& output = driver_.output();
  if (output.hard_state && output.hard_state->voted_for != base::MemberId::none && output.hard_state->voted_for != identity().member) {
    world_.observer.on_event(io::VoteGiven{output.hard_state->term, output.hard_state->voted_for});
  }
  world_.observer.reached(output.marks);
  if (output.install) snapshots_.begin_install(*output.install);
  driver_.writer().add(output);
  applier_.on_appended(output.entries);
  for (const base::Entry& entry : output.entries) world_.observer.on_event(io::Appended{entry.id, entry.kind, entry.bytes()});
  if (!output.entries.empty()) driver_.timeline.reached(Milestone::appended, output.entries.back().id.index, world_.clock.now());
  send(output.messages);
  send(output.after_persist);  // what had nothing to wait for
  for (const raft::ReadReady& ready : output.reads) reads_.on_ready(ready);
  for (const base::MemberId peer : output.snapshots) {
    snapshots_.send(peer);
    if (driver_.is_stopped()) return;
  }
  for (const raft::Recall& recall : output.recalls) snapshots_.recall(recall);
  // reads_refused: they are asked again, or refused when there is another leader.
  applier_.observe_commits();
  report_changes();
  snapshots_.cancel_needless();
}

void Replica::send(std::vector<raft::Outbound>& messages) {
  if (messages.empty()) return;
  ASSERT(driver_.transport != nullptr);
  for (raft::Outbound& one : messages) {
    applier_.limit_commit(one.message);
    driver_.transport->send(one.to, std::move(one.message));
  }
  messages.clear();
}

void Replica::report_changes() {
  role_watch_.report_role(raft(), is_asked_to_lead_, world_.observer);
  proposer_.note_role();
  if (role_watch_.take_new_leader(raft())) {
    const base::MemberId leader = raft().leader();
    // Etcd's words (behaviour reference §9): a question that was asked of another leader is not asked again.
    if (leader != base::MemberId::none) {
      reads_.refuse_under_way({base::Code::not_leader, "the leader changed while the ReadIndex request was in flight"});
    }
    listener_.on_leader(leader);
  }
  if (role_watch_.take_new_configuration(raft())) listener_.on_configuration();
}

}  // namespace replica
