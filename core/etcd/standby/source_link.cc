#include "core/etcd/standby/source_link.h"

#include <algorithm>

#include "core/api/auth.pb.h"
#include "core/api/cluster.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/watch.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/mark.h"
#include "core/base/text.h"
#include "core/etcd/errors.h"
#include "core/etcd/maintenance/hash_run.h"
#include "core/node/request/quota.h"
#include "io/address.h"

namespace etcd::inline lockstep_internal {
namespace {

constexpr std::string_view kSourceAlarmPath = "/etcdserverpb.Maintenance/Alarm";

rpc::ChannelOptions source_options(const StandbyLimits& limits, const LinkMemory& memory) {
  rpc::ChannelOptions options;
  options.connect_timeout = kSourceConnectTimeout;
  if (!memory.needs_fragments) options.receive_bytes_max = limits.response_bytes;
  return options;
}

}  // namespace

SourceLink::SourceLink(Session& session, LinkMemory& memory, const io::Address& endpoint)
    : session_(session),
      memory_(memory),
      address_(endpoint),
      url_(io::to_url(endpoint)),
      source_(session.connect(endpoint, source_options(session.limits(), memory),
                              [this](const rpc::Status& status) { on_call_error(status); })) {
  source_.add_metadata(kQuickHashMetadata, "true");
  source_.require_one_member();
  const StandbyConfig& config = session.context.config.standby;
  source_.log_in(config.user, config.password, [this] { read_header([this](std::int64_t /*revision*/) { start(); }); });
}

void SourceLink::start() {
  beat_later();
  const Then follow = [this] {
    is_confirmed_ = true;
    check_identity();
  };
  const Then confirm_member = [this, follow] {
    if (!session_.state().report().stopped().empty()) return session_.end({});
    is_second_look_ = memory_.suspects_other_history;
    is_second_look_ ? confirm_hash(follow) : confirm(std::nullopt, [follow](bool /*was_compared*/) { follow(); });
  };
  // The source must take writes again after an abort, even if its members disagree.
  const std::uint64_t fence = session_.state().fence();
  if (session_.state().report().lifted_below() >= fence) return confirm_member();
  lift_aborted_fences([this, fence, confirm_member](const etcdserverpb::AlarmResponse& /*remaining*/) {
    session_.report.set_lifted_below(fence);
    session_.propose({}, confirm_member);
  });
}

// Snapshots that keep failing take at most 20 MB/s from the source, and hashes a fifth of a member's time.
base::Duration SourceLink::rest_after_failure() const {
  const auto wasted_bytes = static_cast<std::int64_t>(copy_ ? copy_->downloaded_bytes() : 0);
  return wasted_bytes * std::chrono::nanoseconds(50) + 4 * hash_time_;
}

// During a download the only calls are heartbeats. On a slow link they time out behind its data, which needs no quorum either.
void SourceLink::on_call_error(const rpc::Status& status) {
  const bool is_transient = status.code == rpc::StatusCode::deadline_exceeded || status.code == rpc::StatusCode::unavailable;
  if (is_transient && copy_ && copy_->is_arriving() && !is_loading()) return beat_later();
  on_error(status);
}

void SourceLink::on_error(const rpc::Status& status) {
  if (is_loading()) {
    session_.context.world.observer.reached(base::Mark::standby_error_during_load);
    return source_.close();
  }
  if (status.message.starts_with("grpc: received message larger")) memory_.needs_fragments = true;
  std::string problem = url_ + ": " + status.message;
  if (is_error(status, ErrorId::user_empty) || is_error(status, ErrorId::permission_denied) || is_error(status, ErrorId::auth_failed)) {
    problem += "; --standby-user and --standby-password must be those of a user with the role root";
  }
  if (status.code == rpc::StatusCode::unimplemented) problem += "; the source must be etcd 3.5 or later";
  if (is_error(status, ErrorId::standby)) problem = url_ + " is a standby itself; --standby-source must name the cluster that takes writes";
  session_.end(problem);
}

// The read is linearizable, so the member's later responses include all that the source has committed by now.
void SourceLink::read_header(std::function<void(std::int64_t)> then) {
  source_.call<etcdserverpb::RangeResponse>(kRangePath, empty_read(), [this, then = std::move(then)](const auto& response) {
    const std::uint64_t cluster = response.header().cluster_id();
    const standby::Report& known = session_.state().report();
    if (known.has_source_cluster() && known.source_cluster() != cluster) {
      return session_.end(url_ + " belongs to cluster " + base::hex(cluster) + ", but this standby follows cluster " +
                          base::hex(known.source_cluster()) +
                          "; correct --standby-source, or create a new standby if the source was replaced");
    }
    then(response.header().revision());
  });
}

void SourceLink::read_revision(std::function<void(std::int64_t)> then) {
  ASSERT(is_confirmed_);  // the standby remembers the result
  const standby::State& state = session_.state();
  const std::int64_t seen = std::max({state.last_main(), state.report().source_revision(), memory_.source_revision});
  read_header([this, seen, then = std::move(then)](std::int64_t revision) {
    if (revision < seen) return on_other_history(base::format("its revision went back from {} to {}", seen, revision));
    session_.report.set_source_cluster(source_.cluster());
    memory_.source_revision = std::max(memory_.source_revision, revision);
    session_.report.set_source_revision(memory_.source_revision);
    then(revision);
  });
}

void SourceLink::read_hash(std::function<void(const SourceHash&)> then) {
  awaits_hash_ = true;
  const auto on_hash = [this, sent = session_.now(), then = std::move(then)](const etcdserverpb::HashKVResponse& response) {
    awaits_hash_ = false;
    hash_time_ = session_.now() - sent;
    then(source_hash_of(response, 0));
  };
  source_.call<etcdserverpb::HashKVResponse>(kSourceHashPath, etcdserverpb::HashKVRequest(), on_hash, kSourceHashTimeout);
}

void SourceLink::confirm(std::optional<SourceHash> hash, MajorityCheck::OnPassed then) {
  checks_.emplace_back(session_, source_, address_, hash, std::move(then));
}

// A hash stalls an etcd member, so it is not requested unless there is another member to compare it with.
void SourceLink::if_comparable(Then compare, Then otherwise) {
  confirm(std::nullopt,
          [compare = std::move(compare), otherwise = std::move(otherwise)](bool was_compared) { was_compared ? compare() : otherwise(); });
}

void SourceLink::confirm_hash(const Then& then) {
  const auto on_hash = [this, then](const SourceHash& hash) { confirm(hash, [then](bool /*was_compared*/) { then(); }); };
  if_comparable([this, on_hash] { read_hash(on_hash); }, then);
}

void SourceLink::send_heartbeat() {
  // An etcd member serves no read while it hashes its database, so a read would time out.
  if (awaits_hash_ || !is_confirmed_) {
    return source_.call<etcdserverpb::MemberListResponse>(kSourceMembersPath, etcdserverpb::MemberListRequest(),
                                                          [this](const auto& /*response*/) { beat_later(); });
  }
  read_revision([this, sent = session_.now()](std::int64_t revision) {
    constexpr std::size_t kBeatsMax = 1000;
    if (beats_.size() < kBeatsMax) beats_.emplace_back(sent, revision);
    for (; !beats_.empty() && beats_.front().second <= session_.state().revision(); beats_.pop_front())
      memory_.current_at = beats_.front().first;
    beat_later();
  });
}

void SourceLink::beat_later() {
  session_.after(std::chrono::milliseconds(250), [this] { send_heartbeat(); });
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

void SourceLink::copy(SnapshotCopy::Scope scope, Then then) {
  ASSERT(is_confirmed_);
  ASSERT(scope == SnapshotCopy::Scope::users || !changes_);  // rows come from one of the two at a time
  copy_.emplace(session_, source_, scope, on_other_history_, on_error_, [this, then = std::move(then)] {
    copy_.reset();
    memory_.needs_snapshot = false;
    source_.is_closed() ? session_.end({}) : then();
  });
}

// The standby would never follow again, so one member's word is not enough. The next session looks again, at the next endpoint.
void SourceLink::on_other_history(const std::string& evidence) {
  memory_.suspects_other_history = true;
  if (is_second_look_) memory_.reason_to_stop = "the source was restored or replaced: " + evidence;
  session_.end(url_ + " seems to have another history than the standby: " + evidence);
}

void SourceLink::abort_promotion(const std::string& reason) { leave_phase(standby::FOLLOWING, reason); }

// What a round has found holds only for the promotion during which it began.
void SourceLink::leave_phase(standby::Phase to, const std::string& abort_reason) {
  ASSERT(is_promoting());
  ASSERT(to == standby::FOLLOWING || (to == standby::FENCED && is_fenced_));
  standby::Step step = session_.transition(to, abort_reason);
  step.mutable_transition()->set_fence(fence_);
  session_.propose(std::move(step), [this] { check_identity(); });
}

// --- a round ----------------------------------------------------------------------------------------

// A restored cluster may have the same ID and a higher revision. But each revision takes a log entry, and a restore starts a new log.
void SourceLink::check_identity() {
  ++round_;
  is_resting_ = false;
  phase_ = session_.state().phase();
  fence_ = session_.state().fence();
  read_revision([this](std::int64_t before) {
    source_.call<etcdserverpb::StatusResponse>(
        "/etcdserverpb.Maintenance/Status", etcdserverpb::StatusRequest(), [this, before](const auto& status) {
          const auto index = static_cast<std::int64_t>(std::max(status.raftindex(), status.raftappliedindex()) & INT64_MAX);
          bugs_ = release_bugs_of(status);
          const standby::Report& known = session_.state().report();
          if (known.has_index_lead() && index - before < known.index_lead()) {
            return on_other_history(base::format("its Raft index {} is too low for its revision {}", index, before));
          }
          read_revision([this, index, has_alarms = status.errors_size() > 0](std::int64_t after) {
            session_.report.set_index_lead(index - after);
            revision_ = after;
            has_alarms ? check_fences() : on_alarms({});
          });
        });
  });
}

void SourceLink::check_fences() {
  lift_aborted_fences([this](const etcdserverpb::AlarmResponse& response) {
    // Only a revision that is read after the fence was seen is the last one.
    read_revision([this, response](std::int64_t revision) {
      revision_ = revision;
      on_alarms(response);
    });
  });
}

// Every round does this, because a delayed request may raise a fence at any time. `then` gets the alarms that remain.
void SourceLink::lift_aborted_fences(OnAlarms then) {
  const auto on_list = [this, then = std::move(then)](const etcdserverpb::AlarmResponse& response) {
    for (const etcdserverpb::AlarmMember& alarm : response.alarms()) {
      const std::uint64_t id = alarm.memberid();
      if (id < session_.state().first_fence() || id >= session_.state().fence()) continue;
      return set_alarm(etcdserverpb::AlarmRequest::DEACTIVATE, alarm.alarm(), id, [this, then] { lift_aborted_fences(then); });
    }
    then(response);
  };
  source_.call<etcdserverpb::AlarmResponse>(kSourceAlarmPath, etcdserverpb::AlarmRequest(), on_list);
}

void SourceLink::on_alarms(const etcdserverpb::AlarmResponse& response) {
  is_fenced_ = false;
  has_own_nospace_ = false;
  for (const etcdserverpb::AlarmMember& alarm : response.alarms()) {
    const std::uint64_t id = alarm.memberid();
    if (alarm.alarm() == etcdserverpb::NOSPACE && id == fence_) has_own_nospace_ = true;
    if (alarm.alarm() != etcdserverpb::CORRUPT || !is_promoting()) continue;
    if (id != fence_) {
      return abort_promotion("the source has a CORRUPT alarm for " + base::hex(id) +
                             ": that member is corrupt, or another standby is being promoted");
    }
    is_fenced_ = true;
  }
  session_.report.set_lifted_below(fence_);
  if (is_fenced_ && bugs_.nospace_replaces_corrupt && !has_own_nospace_)
    return abort_promotion("the source's NOSPACE alarm was disarmed, and etcd 3.5 then ignores the fence");
  if (phase_ != standby::FENCED && phase_ != standby::WAITING) return catch_up();
  if (!is_fenced_ || revision_ != session_.state().revision()) return abort_promotion("the source's alarm was disarmed");
  follow_users();
}

void SourceLink::set_alarm(etcdserverpb::AlarmRequest::AlarmAction action, etcdserverpb::AlarmType type, std::uint64_t id, Then then) {
  const bool is_raising = action == etcdserverpb::AlarmRequest::ACTIVATE;
  ASSERT(id >= session_.state().first_fence());
  ASSERT(is_raising ? id == session_.state().fence() : id < session_.state().fence());
  session_.context.world.observer.log(
      io::Level::warn, is_raising ? "standby fences its source" : "standby lifts its fence",
      {{"alarm", std::string_view(etcdserverpb::AlarmType_Name(type))}, {"alarm-member-id", base::hex(id)}});
  etcdserverpb::AlarmRequest request;
  request.set_action(action);
  request.set_alarm(type);
  request.set_memberid(id);
  source_.call<etcdserverpb::AlarmResponse>(kSourceAlarmPath, request, [then = std::move(then)](const auto& /*response*/) { then(); });
}

void SourceLink::catch_up() {
  if (memory_.needs_snapshot || phase_ == standby::COPYING || session_.state().report().is_loading()) {
    return confirm_hash([this] {
      session_.report.set_problem("");
      copy(SnapshotCopy::Scope::everything, [this] { check_identity(); });
    });
  }
  if (!changes_) {
    const ChangeStream::Options options{memory_.needs_fragments, bugs_.drops_compacted_deletions};
    changes_.emplace(session_, source_, options, [this] { restart_with_snapshot(); }, on_other_history_, on_error_);
    watch_progress(0, 0);
  }
  changes_->wait_for(revision_, [this] {
    if (is_fenced_) return follow_leases();
    phase_ == standby::FENCING ? fence() : follow_compaction();
  });
}

void SourceLink::fence() {
  ASSERT(phase_ == standby::FENCING);
  if (!session_.context.machine.alarms().all().empty()) return abort_promotion("the standby has an alarm; see `etcdctl alarm list`");
  if (!session_.context.quota->has_room_for(1)) return abort_promotion("the standby's data exceeds its quota; raise --quota-backend-bytes");
  if (session_.state().fence() != fence_) {
    session_.context.world.observer.reached(base::Mark::standby_fence_outdated);
    return check_identity();
  }
  // The source's members are compared first, so that their hashes do not lengthen the pause.
  if (confirmed_fence_ != fence_) {
    const Then trust_member = [this] {
      confirmed_fence_ = fence_;
      fence();
    };
    return if_comparable([this] { request_hash(); }, trust_member);
  }
  // While our own NOSPACE alarm is active, a later one is not the first, and disarming it does not disarm the last.
  const bool needs_nospace = bugs_.nospace_replaces_corrupt && !has_own_nospace_;
  set_alarm(etcdserverpb::AlarmRequest::ACTIVATE, needs_nospace ? etcdserverpb::NOSPACE : etcdserverpb::CORRUPT, fence_,
            [this] { check_fences(); });
}

// No row has a revision below 2, so compactions below it make no difference.
std::int64_t SourceLink::own_compacted() const {
  return std::max<std::int64_t>(1, to_signed(session_.context.machine.store().compacted().value_or(mvcc::Revision())));
}

// A read shows whether the source has compacted further, and a watch that starts too early shows how far.
void SourceLink::follow_compaction() {
  etcdserverpb::RangeRequest read = empty_read();
  read.set_serializable(true);
  read.set_revision(own_compacted());
  source_.call_raw(kRangePath, read, [this, read](const rpc::Status& status, std::string& /*response*/) {
    if (!is_error(status, ErrorId::compacted)) return status.code == rpc::StatusCode::ok ? follow_leases() : on_error(status);
    etcdserverpb::WatchRequest watch;
    watch.mutable_create_request()->set_key(read.key());
    watch.mutable_create_request()->set_start_revision(read.revision());
    compaction_probe_.on_end = on_error_;
    compaction_probe_.on_data = [this](std::string_view message) {
      etcdserverpb::WatchResponse response;
      if (node::parse(response, message) && !response.canceled()) return;
      source_.cancel(compaction_probe_);
      compact(response.compact_revision(), [this] { follow_leases(); });
    };
    source_.open(compaction_probe_, kWatchPath, watch);
  });
}

void SourceLink::compact(std::int64_t revision, Then then) {
  if (revision <= own_compacted()) return then();
  changes_->wait_for(revision, [this, revision, then = std::move(then)] {
    standby::Step step;
    step.set_compact(revision);
    session_.propose(std::move(step), then);
  });
}

void SourceLink::follow_leases() {
  leases_.run(is_fenced_, [this] { is_fenced_ || session_.now() >= memory_.next_hash_at ? request_hash() : follow_users(); });
}

// HashKV stalls an etcd member. So a failed request is not repeated at once at the next member, and slow ones become rarer.
void SourceLink::request_hash() {
  static constexpr int kRestPerHash = 100;
  memory_.next_hash_at = session_.now() + session_.context.config.standby.check_interval;
  read_hash([this, sent = session_.now()](const SourceHash& wanted) {
    memory_.next_hash_at = std::max(memory_.next_hash_at, sent + hash_time_ * kRestPerHash);
    if (wanted.compacted < own_compacted() || wanted.revision < std::max(wanted.compacted, revision_))
      return session_.end(url_ + " sent the hash of an old state");
    changes_->wait_for(wanted.revision, [this, wanted] {
      compact(wanted.compacted, [this, wanted] {
        hash_.emplace(session_.context.machine.store(), mvcc::revision_from(wanted.revision),
                      mvcc::revision_from(session_.state().report().bump_marker()));
        compare_hash(wanted);
      });
    });
  });
}

void SourceLink::compare_hash(const SourceHash& wanted) {
  if (hash_->is_overtaken()) {
    session_.context.world.observer.reached(base::Mark::standby_hash_overtaken);
    return request_hash();
  }
  const std::optional<mvcc::KvHash> own =
      hash_->run_slice(io::Slice::beside_others(session_.context.loop.budget(), session_.context.config.tuning.walk_step_items));
  if (!own) return session_.after({}, [this, wanted] { compare_hash(wanted); });
  ASSERT(own->revision == wanted.revision);
  const bool differs = own->hash != wanted.value;
  // etcd's hash may include a part of a concurrent compaction, so only a second difference counts.
  if (!std::exchange(has_seen_difference_, differs) && differs) return request_hash();
  differs ? on_different_hash(wanted, own->hash) : on_equal_hash(wanted);
}

void SourceLink::on_equal_hash(const SourceHash& hash) {
  session_.report.set_difference("");
  session_.report.set_verified_revision(hash.revision);
  session_.report.set_verified_at(session_.context.world.clock.wall_now().nanoseconds / 1'000'000'000);
  if (phase_ != standby::FENCING || is_fenced_) return read_members();
  confirm(hash, [this](bool /*was_compared*/) {
    confirmed_fence_ = fence_;
    check_identity();
  });
}

// The member may be the one that is wrong.
void SourceLink::on_different_hash(const SourceHash& wanted, std::uint32_t own) {
  const std::string difference =
      base::format("at revision {} the standby's hash is {}, but that of {} is {}", wanted.revision, own, url_, wanted.value);
  const auto report = [this, difference](bool /*was_compared*/) {
    session_.context.world.observer.log(io::Level::error, "standby differs from its source", {{"error", difference}});
    session_.report.set_difference(difference);
    is_promoting() ? abort_promotion(difference) : read_members();
  };
  session_.state().report().difference().empty() ? confirm(wanted, report) : report(false);
}

void SourceLink::read_members() {
  source_.call<etcdserverpb::MemberListResponse>(kSourceMembersPath, etcdserverpb::MemberListRequest(), [this](const auto& response) {
    session_.report.set_source_urls(client_urls_of(response));
    session_.propose({}, [this] { follow_users(); });
  });
}

// The fence does not stop changes of users, so this is a promotion's last comparison, and is repeated while the source responds.
void SourceLink::follow_users() {
  source_.call<etcdserverpb::AuthStatusResponse>(
      "/etcdserverpb.Auth/AuthStatus", etcdserverpb::AuthStatusRequest(), [this](const auto& response) {
        const Users& users = session_.context.machine.users();
        if (response.enabled() != users.is_enabled() || std::max<std::uint64_t>(response.authrevision(), 1) != users.revision()) {
          if (is_fenced_) return abort_promotion("the source's users or roles have changed; try again when the standby has copied them");
          return copy(SnapshotCopy::Scope::users, [this] { wait_for_next_round(); });
        }
        is_fenced_&& phase_ == standby::FENCING ? leave_phase(standby::FENCED, {}) : wait_for_next_round();
      });
}

void SourceLink::wait_for_next_round() {
  memory_.failures = 0;
  hash_time_ = {};
  if (changes_ && changes_->has_passed_overlap()) memory_.suspects_other_history = is_second_look_ = false;
  const standby::Report& known = session_.state().report();
  if (!known.problem().empty() || known.lifted_below() < fence_) {
    session_.report.set_problem("");
    session_.propose({}, [] {});
  }
  // Listing the leases is the one part of a round whose cost grows.
  const auto leases = static_cast<std::int64_t>(session_.context.machine.leases().all().size());
  const base::Duration time = is_fenced_ ? std::chrono::milliseconds(50) : std::chrono::seconds(1) + leases * std::chrono::microseconds(20);
  session_.after(time, [this, round = round_] {
    if (round == round_) check_identity();
  });
  is_resting_ = true;
  wake();
}

void SourceLink::wake() {
  if (is_resting_ && (session_.state().phase() != phase_ || session_.state().fence() != fence_)) check_identity();
}

}  // namespace etcd
