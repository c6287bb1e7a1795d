#include "core/etcd/standby/followed_member.h"

#include <algorithm>

#include "core/api/cluster.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/etcd/maintenance/hash_run.h"
#include "io/address.h"

namespace etcd::inline lockstep_internal {
namespace {

rpc::ChannelOptions source_options(const StandbyLimits& limits, const LinkMemory& memory) {
  rpc::ChannelOptions options;
  options.connect_timeout = kSourceConnectTimeout;
  if (!memory.needs_fragments) options.receive_bytes_max = limits.response_bytes;
  return options;
}

}  // namespace

FollowedMember::FollowedMember(Session& session, LinkMemory& memory, const io::Address& endpoint, Connection::OnStatus on_error)
    : session_(session),
      memory_(memory),
      address_(endpoint),
      url_(io::to_url(endpoint)),
      source_(session.connect(endpoint, source_options(session.limits(), memory), std::move(on_error))) {
  source_.add_metadata(kQuickHashMetadata, "true");
  source_.require_one_member();
}

void FollowedMember::log_in(Then then) {
  const auto on_header = [this, then = std::move(then)](std::int64_t /*revision*/) {
    beat_later();
    then();
  };
  const StandbyConfig& config = session_.context.config.standby;
  source_.log_in(config.user, config.password, [this, on_header] { read_header(on_header); });
}

void FollowedMember::confirm_member(const Then& then) {
  const Then on_confirmed = [this, then] {
    is_confirmed_ = true;
    then();
  };
  is_second_look_ = memory_.suspects_other_history;
  is_second_look_ ? confirm_hash(on_confirmed) : confirm(std::nullopt, [on_confirmed](bool /*was_compared*/) { on_confirmed(); });
}

// The read is linearizable, so the member's later responses include all that the source has committed by now.
void FollowedMember::read_header(std::function<void(std::int64_t)> then) {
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

void FollowedMember::read_revision(std::function<void(std::int64_t)> then) {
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

void FollowedMember::read_hash(std::function<void(const SourceHash&)> then) {
  awaits_hash_ = true;
  const auto on_hash = [this, sent = session_.now(), then = std::move(then)](const etcdserverpb::HashKVResponse& response) {
    awaits_hash_ = false;
    hash_time_ = session_.now() - sent;
    then(source_hash_of(response, 0));
  };
  source_.call<etcdserverpb::HashKVResponse>(kSourceHashPath, etcdserverpb::HashKVRequest(), on_hash, kSourceHashTimeout);
}

void FollowedMember::confirm(std::optional<SourceHash> hash, MajorityCheck::OnPassed then) {
  checks_.emplace_back(session_, source_, address_, hash, std::move(then));
}

// A hash stalls an etcd member, so it is not requested unless there is another member to compare it with.
void FollowedMember::if_comparable(Then compare, Then otherwise) {
  confirm(std::nullopt,
          [compare = std::move(compare), otherwise = std::move(otherwise)](bool was_compared) { was_compared ? compare() : otherwise(); });
}

void FollowedMember::confirm_hash(const Then& then) {
  const auto on_hash = [this, then](const SourceHash& hash) { confirm(hash, [then](bool /*was_compared*/) { then(); }); };
  if_comparable([this, on_hash] { read_hash(on_hash); }, then);
}

void FollowedMember::send_heartbeat() {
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

void FollowedMember::beat_later() {
  session_.after(std::chrono::milliseconds(250), [this] { send_heartbeat(); });
}

// The standby would never follow again, so one member's word is not enough. The next session looks again, at the next endpoint.
void FollowedMember::on_other_history(const std::string& evidence) {
  memory_.suspects_other_history = true;
  if (is_second_look_) memory_.reason_to_stop = "the source was restored or replaced: " + evidence;
  session_.end(url_ + " seems to have another history than the standby: " + evidence);
}

void FollowedMember::on_round_over(bool has_same_history) {
  hash_time_ = {};
  if (!has_same_history) return;
  memory_.suspects_other_history = false;
  is_second_look_ = false;
}

}  // namespace etcd
