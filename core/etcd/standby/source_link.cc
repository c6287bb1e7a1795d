#include "core/etcd/standby/source_link.h"

#include <algorithm>
#include <utility>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mark.h"
#include "core/base/text.h"
#include "core/etcd/errors.h"
#include "core/node/request/quota.h"

namespace etcd::inline lockstep_internal {

SourceLink::SourceLink(Session& session, LinkMemory& memory, const io::Address& endpoint)
    : session_(session), memory_(memory), member_(session, memory, endpoint, [this](const rpc::Status& status) { on_call_error(status); }) {
  member_.log_in([this] { start(); });
}

void SourceLink::start() {
  const Then confirm_member = [this] {
    if (!session_.state().report().stopped().empty()) return session_.end({});
    member_.confirm_member(then(Step::start));
  };
  // The source must take writes again after an abort, even if its members disagree.
  const std::uint64_t fence = session_.state().fence();
  if (session_.state().report().lifted_below() >= fence) return confirm_member();
  alarms_.lift_aborted_fences([this, fence, confirm_member](const etcdserverpb::AlarmResponse& /*remaining*/) {
    session_.report.set_lifted_below(fence);
    session_.propose({}, confirm_member);
  });
}

// --- a round ----------------------------------------------------------------------------------------

// Each function that this calls ends by coming here again, unless the session ends. Leaving a phase for FOLLOWING aborts the promotion.
void SourceLink::continue_after(Step done) {
  const bool is_fencing = round_.phase == standby::FENCING;
  switch (done) {
    case Step::start: return check_identity();
    case Step::identity: return round_.has_alarms ? read_fences() : continue_after(Step::fences);
    case Step::fences:
      if (const std::string problem = judge_fences(); !problem.empty()) return leave_phase(standby::FOLLOWING, problem);
      if (round_.phase == standby::FENCED || round_.phase == standby::WAITING) return read_users();
      if (memory_.needs_snapshot || round_.phase == standby::COPYING || session_.state().report().is_loading()) return load_snapshot();
      return catch_up();
    case Step::changes:
      if (round_.is_fenced) return leases_.run(true, then(Step::leases));
      return is_fencing ? fence() : keys_->follow_compaction(then(Step::compaction));
    case Step::trusted_member: confirmed_fence_ = round_.fence; return fence();
    case Step::raised_alarm: return read_fences();
    case Step::compaction: return leases_.run(false, then(Step::leases));
    case Step::leases: return round_.is_fenced || session_.now() >= memory_.next_hash_at ? compare_hashes() : read_users();
    case Step::hashes:
      if (!round_.hashes.are_equal()) return report_difference();
      return is_fencing && !round_.is_fenced ? confirm_hash_for_fence() : read_members();
    case Step::difference: return is_fencing_phase(round_.phase) ? leave_phase(standby::FOLLOWING, difference_text()) : read_members();
    case Step::members: return read_users();
    case Step::users:
      if (round_.has_other_users && round_.is_fenced) {
        return leave_phase(standby::FOLLOWING, "the source's users or roles have changed; try again when the standby has copied them");
      }
      if (round_.has_other_users) return copy(SnapshotCopy::Scope::users, then(Step::copied_users));
      return is_fencing && round_.is_fenced ? leave_phase(standby::FENCED) : rest();
    case Step::copied_users: return rest();
  }
}

Then SourceLink::then(Step done) {
  return [this, done] { continue_after(done); };
}

// A restored cluster may have the same ID and a higher revision. But each revision takes a log entry, and a restore starts a new log.
void SourceLink::check_identity() {
  const std::uint64_t number = round_.number + 1;
  round_ = {};
  round_.number = number;
  round_.phase = session_.state().phase();
  round_.fence = session_.state().fence();
  member_.read_revision([this](std::int64_t before) {
    source_.call<etcdserverpb::StatusResponse>(
        "/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest(), [this, before](const auto& status) {
          const auto index = static_cast<std::int64_t>(std::max(status.raftindex(), status.raftappliedindex()) & INT64_MAX);
          round_.bugs = release_bugs_of(status);
          round_.has_alarms = status.errors_size() > 0;
          const standby::Report& known = session_.state().report();
          if (known.has_index_lead() && index - before < known.index_lead()) {
            return member_.on_other_history(base::format("its Raft index {} is too low for its revision {}", index, before));
          }
          member_.read_revision([this, index](std::int64_t after) {
            session_.report.set_index_lead(index - after);
            round_.revision = after;
            continue_after(Step::identity);
          });
        });
  });
}

// Every round lifts aborted fences, because a delayed request may raise one at any time.
void SourceLink::read_fences() {
  alarms_.lift_aborted_fences([this](const etcdserverpb::AlarmResponse& response) {
    round_.alarms = response;
    // Only a revision that is read after the fence was seen is the last one.
    member_.read_revision([this](std::int64_t revision) {
      round_.revision = revision;
      continue_after(Step::fences);
    });
  });
}

// Notes what the source's alarms mean. Returns why the promotion must be aborted, or an empty string.
std::string SourceLink::judge_fences() {
  round_.is_fenced = false;
  round_.has_own_nospace = false;
  for (const etcdserverpb::AlarmMember& alarm : round_.alarms.alarms()) {
    const std::uint64_t id = alarm.memberid();
    if (alarm.alarm() == etcdserverpb::NOSPACE && id == round_.fence) round_.has_own_nospace = true;
    if (alarm.alarm() != etcdserverpb::CORRUPT || !is_fencing_phase(round_.phase)) continue;
    if (id != round_.fence) {
      return "the source has a CORRUPT alarm for " + base::hex(id) + ": that member is corrupt, or another standby is being promoted";
    }
    round_.is_fenced = true;
  }
  session_.report.set_lifted_below(round_.fence);
  if (round_.is_fenced && round_.bugs.nospace_replaces_corrupt && !round_.has_own_nospace) {
    return "the source's NOSPACE alarm was disarmed, and etcd 3.5 then ignores the fence";
  }
  const bool must_be_fenced = round_.phase == standby::FENCED || round_.phase == standby::WAITING;
  if (must_be_fenced && (!round_.is_fenced || round_.revision != session_.state().revision())) return "the source's alarm was disarmed";
  return {};
}

void SourceLink::load_snapshot() {
  member_.confirm_hash([this] {
    session_.report.set_problem("");
    copy(SnapshotCopy::Scope::everything, then(Step::start));
  });
}

void SourceLink::catch_up() {
  if (!changes_) {
    const ChangeStream::Options options{memory_.needs_fragments, round_.bugs.drops_compacted_deletions};
    changes_.emplace(session_, source_, options, [this] { restart_with_snapshot(); }, on_other_history_, on_error_);
    keys_.emplace(session_, memory_, member_, *changes_, on_error_);
    watch_progress(0, 0);
  }
  changes_->wait_for(round_.revision, then(Step::changes));
}

void SourceLink::fence() {
  ASSERT(round_.phase == standby::FENCING);
  if (!session_.context.machine.alarms().all().empty()) {
    return leave_phase(standby::FOLLOWING, "the standby has an alarm; see `etcdctl alarm list`");
  }
  if (!session_.context.quota->has_room_for(1)) {
    return leave_phase(standby::FOLLOWING, "the standby's data exceeds its quota; raise --quota-backend-bytes");
  }
  if (session_.state().fence() != round_.fence) {
    session_.context.world.observer.reached(base::Mark::standby_fence_outdated);
    return continue_after(Step::start);
  }
  // The source's members are compared first, so that their hashes do not lengthen the pause.
  if (confirmed_fence_ != round_.fence) return member_.if_comparable([this] { compare_hashes(); }, then(Step::trusted_member));
  // While our own NOSPACE alarm is active, a later one is not the first, and disarming it does not disarm the last.
  const bool needs_nospace = round_.bugs.nospace_replaces_corrupt && !round_.has_own_nospace;
  alarms_.raise(needs_nospace ? etcdserverpb::NOSPACE : etcdserverpb::CORRUPT, round_.fence, then(Step::raised_alarm));
}

void SourceLink::compare_hashes() {
  keys_->compare(round_.revision, [this](const KeyComparison::Hashes& hashes) {
    round_.hashes = hashes;
    if (hashes.are_equal()) {
      session_.report.set_difference("");
      session_.report.set_verified_revision(hashes.source.revision);
      session_.report.set_verified_at(session_.context.world.clock.wall_now().nanoseconds / 1'000'000'000);
    }
    continue_after(Step::hashes);
  });
}

void SourceLink::confirm_hash_for_fence() {
  member_.confirm(round_.hashes.source, [this](bool /*was_compared*/) {
    confirmed_fence_ = round_.fence;
    continue_after(Step::start);
  });
}

std::string SourceLink::difference_text() const {
  const auto& [source, own] = round_.hashes;
  return base::format("at revision {} the standby's hash is {}, but that of {} is {}", source.revision, own, member_.url(), source.value);
}

// The member may be the one that is wrong.
void SourceLink::report_difference() {
  const auto report = [this](bool /*was_compared*/) {
    const std::string difference = difference_text();
    session_.context.world.observer.log(io::Level::error, "standby differs from its source", {{"error", difference}});
    session_.report.set_difference(difference);
    continue_after(Step::difference);
  };
  session_.state().report().difference().empty() ? member_.confirm(round_.hashes.source, report) : report(false);
}

void SourceLink::read_members() {
  source_.call<etcdserverpb::MemberListResponse>(kSourceMembersPath, etcdserverpb::MemberListRequest(), [this](const auto& response) {
    session_.report.set_source_urls(client_urls_of(response));
    session_.propose({}, then(Step::members));
  });
}

// The fence does not stop changes of users, so this is a promotion's last comparison, and is repeated while the source responds.
void SourceLink::read_users() {
  const auto on_status = [this](const etcdserverpb::AuthStatusResponse& status) {
    const Users& users = session_.context.machine.users();
    round_.has_other_users =
        status.enabled() != users.is_enabled() || std::max<std::uint64_t>(status.authrevision(), 1) != users.revision();
    continue_after(Step::users);
  };
  source_.call<etcdserverpb::AuthStatusResponse>("/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest(), on_status);
}

void SourceLink::rest() {
  memory_.failures = 0;
  member_.on_round_over(changes_ && changes_->has_passed_overlap());
  const standby::Report& known = session_.state().report();
  if (!known.problem().empty() || known.lifted_below() < round_.fence) {
    session_.report.set_problem("");
    session_.propose({}, [] {});
  }
  // Listing the leases is the one part of a round whose cost grows.
  const auto leases = static_cast<std::int64_t>(session_.context.machine.leases().all().size());
  const base::Duration usual = std::chrono::seconds(1) + leases * std::chrono::microseconds(20);
  session_.after(round_.is_fenced ? std::chrono::milliseconds(50) : usual, [this, number = round_.number] {
    if (number == round_.number) continue_after(Step::start);
  });
  round_.is_resting = true;
  wake();
}

void SourceLink::wake() {
  if (round_.is_resting && (session_.state().phase() != round_.phase || session_.state().fence() != round_.fence)) {
    continue_after(Step::start);
  }
}

// What a round has found holds only for the promotion during which it began.
void SourceLink::leave_phase(standby::Phase to, const std::string& abort_reason) {
  ASSERT(is_fencing_phase(round_.phase));
  ASSERT(to == standby::FOLLOWING || (to == standby::FENCED && round_.is_fenced));
  standby::Step step = session_.transition(to, abort_reason);
  step.mutable_transition()->set_fence(round_.fence);
  session_.propose(std::move(step), then(Step::start));
}

// --- errors and snapshots ---------------------------------------------------------------------------

// Snapshots that keep failing take at most 20 MB/s from the source, and hashes a fifth of a member's time.
base::Duration SourceLink::rest_after_failure() const {
  const auto wasted_bytes = static_cast<std::int64_t>(copy_ ? copy_->downloaded_bytes() : 0);
  return wasted_bytes * std::chrono::nanoseconds(50) + 4 * member_.hash_time();
}

// During a download the only calls are heartbeats. On a slow link they time out behind its data, which needs no quorum either.
void SourceLink::on_call_error(const rpc::Status& status) {
  const bool is_transient = status.code == rpc::StatusCode::deadline_exceeded || status.code == rpc::StatusCode::unavailable;
  if (is_transient && copy_ && copy_->is_arriving() && !is_loading()) return member_.beat_later();
  on_error(status);
}

void SourceLink::on_error(const rpc::Status& status) {
  if (is_loading()) {
    session_.context.world.observer.reached(base::Mark::standby_error_during_load);
    return source_.close();
  }
  if (status.message.starts_with("grpc: received message larger")) memory_.needs_fragments = true;
  std::string problem = member_.url() + ": " + status.message;
  if (is_error(status, ErrorId::user_empty) || is_error(status, ErrorId::permission_denied) || is_error(status, ErrorId::auth_failed)) {
    problem += "; --standby-user and --standby-password must be those of a user with the role root";
  }
  if (status.code == rpc::StatusCode::unimplemented) problem += "; the source must be etcd 3.5 or later";
  if (is_error(status, ErrorId::standby))
    problem = member_.url() + " is a standby itself; --standby-source must name the cluster that takes writes";
  session_.end(problem);
}

// etcd sends a watcher that lags only 1000 revisions at a time, so under load the watcher may never catch up.
void SourceLink::watch_progress(std::int64_t earlier_source, std::int64_t earlier_lag) {
  const std::int64_t lag = memory_.source_revision - session_.state().revision();
  if (session_.state().revision() < earlier_source && lag >= earlier_lag) return restart_with_snapshot();
  session_.after(std::chrono::seconds(30), [this, source = memory_.source_revision, lag] { watch_progress(source, lag); });
}

void SourceLink::restart_with_snapshot() {
  memory_.needs_snapshot = true;
  session_.end({});
}

void SourceLink::copy(SnapshotCopy::Scope scope, Then next) {
  ASSERT(member_.is_confirmed());
  ASSERT(scope == SnapshotCopy::Scope::users || !changes_);  // rows come from one of the two at a time
  copy_.emplace(session_, source_, scope, on_other_history_, on_error_, [this, next = std::move(next)] {
    copy_.reset();
    memory_.needs_snapshot = false;
    source_.is_closed() ? session_.end({}) : next();
  });
}

}  // namespace etcd
