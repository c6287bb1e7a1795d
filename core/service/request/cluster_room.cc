#include "core/service/request/cluster_room.h"

#include <algorithm>
#include <array>
#include <functional>

#include "core/node/parse.h"
#include "core/service/evolution/edits.pb.h"

namespace service::inline lockstep_internal {

namespace {

using sqlite::DiskRoom;

constexpr std::array kRoomKinds = {&DiskRoom::data, &DiskRoom::rewrite, &DiskRoom::cleanup, &DiskRoom::erasure};
// The leader asks no sooner than after so many bytes, and all the time while less than this is left.
constexpr std::uint64_t kRoundBytesMin = 256U << 10U;
// With less than this, it may have to refuse an entry.
constexpr std::uint64_t kAmpleBytes = 512U << 20U;
constexpr int kTimeoutsBetweenRounds = 5;

}  // namespace

std::string ClusterRoom::report() const {
  const DiskRoom own = context_.machine.backend().room();
  lockstep::RoomReport report;
  report.set_cluster_id(context_.machine.cluster().value());
  report.set_member_id(context_.machine.member().value());
  report.set_data(own.data);
  report.set_rewrite(own.rewrite);
  report.set_cleanup(own.cleanup);
  report.set_erasure(own.erasure);
  return report.SerializeAsString();
}

void ClusterRoom::on_leader(base::MemberId leader) {
  is_leading_ = leader == context_.machine.member() && !context_.is_stopping;
  is_asking_ = false;
  round_.stop();
  timer_.disarm();
  followers_.clear();
  ends_ = {};
  next_at_bytes_ = admitted_bytes_;
  if (is_leading_) context_.world.clock.arm(timer_, context_.world.clock.now());
}

DiskRoom ClusterRoom::room() const {
  DiskRoom room = context_.machine.backend().room();
  for (const auto kind : kRoomKinds) {
    // Erasures take no space for long, so earlier ones do not count.
    const std::uint64_t used = kind == &DiskRoom::erasure ? 0 : admitted_bytes_;
    room.*kind = std::min(room.*kind, ends_.*kind - std::min(ends_.*kind, used));
  }
  return room;
}

// Others may fill a disk too, so any write leads to a round within a few election timeouts.
void ClusterRoom::on_admitted(std::size_t bytes) {
  admitted_bytes_ += bytes;
  if (is_asking_ || !is_leading_) return;
  io::Clock& clock = context_.world.clock;
  if (admitted_bytes_ >= next_at_bytes_) clock.arm(timer_, clock.now());
  else if (!timer_.is_armed()) clock.arm(timer_, clock.now() + kTimeoutsBetweenRounds * context_.config.election_timeout);
}

void ClusterRoom::ask() {
  round_.follow(node::peers_of(context_.replica.configuration(), context_.machine.member()));
  is_asking_ = true;
  asked_at_bytes_ = admitted_bytes_;
  round_.ask(kPeerRoomPath, {}, context_.config.election_timeout / 2);
}

std::optional<DiskRoom> ClusterRoom::ends_in(const node::PeerResponse& response) const {
  lockstep::RoomReport report;
  if (!response.answer || !node::parse(report, *response.answer)) return std::nullopt;
  if (report.cluster_id() != context_.machine.cluster().value() || report.member_id() != response.member.value()) return std::nullopt;
  const auto end_of = [this](std::uint64_t bytes) { return asked_at_bytes_ + std::min(bytes, UINT64_MAX / 2); };
  return DiskRoom{end_of(report.data()), end_of(report.rewrite()), end_of(report.cleanup()), report.erasure()};
}

void ClusterRoom::on_responses(const std::vector<node::PeerResponse>& responses) {
  constexpr int kMissedRoundsMax = 3;
  is_asking_ = false;
  for (auto& [member, follower] : followers_) ++follower.missed_count;
  for (const node::PeerResponse& response : responses) {
    if (const std::optional<DiskRoom> ends = ends_in(response)) followers_[response.member] = {*ends};
  }
  std::erase_if(followers_, [this](const auto& one) {
    return one.second.missed_count >= kMissedRoundsMax || !context_.replica.configuration().is_voter(one.first);
  });
  ends_ = ends_of_quorum();

  const std::uint64_t left = ends_.data - std::min(ends_.data, admitted_bytes_);
  const bool is_known = !followers_.empty() || responses.empty();
  next_at_bytes_ = admitted_bytes_ + (is_known ? std::max(left / 4, kRoundBytesMin) : 16 * kRoundBytesMin);
  if (left >= kAmpleBytes) return;
  const node::Config& config = context_.config;
  const base::Duration pause = left < kRoundBytesMin ? 2 * config.heartbeat_interval : kTimeoutsBetweenRounds * config.election_timeout;
  context_.world.clock.arm(timer_, context_.world.clock.now() + pause);
}

// The members that do not respond are probably down, so a quorum needs those that do.
DiskRoom ClusterRoom::ends_of_quorum() const {
  const raft::Configuration& configuration = context_.replica.configuration();
  const auto voter_count =
      std::ranges::count_if(configuration.members, [&](const raft::Member& one) { return configuration.is_voter(one.id); });
  const std::size_t needed_count = std::min(static_cast<std::size_t>(voter_count) / 2, followers_.size());
  DiskRoom ends;
  if (needed_count == 0) return ends;
  for (const auto kind : kRoomKinds) {
    std::vector<std::uint64_t> all;
    all.reserve(followers_.size());
    for (const auto& [member, follower] : followers_) all.push_back(follower.ends.*kind);
    std::ranges::sort(all, std::greater<>());
    ends.*kind = all[needed_count - 1];
  }
  return ends;
}

}  // namespace service
