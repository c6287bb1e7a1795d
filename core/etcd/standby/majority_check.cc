#include "core/etcd/standby/majority_check.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/format.h"
#include "io/address.h"

namespace etcd::inline lockstep_internal {

MajorityCheck::MajorityCheck(Session& session, Connection& member, const io::Address& address, std::optional<SourceHash> hash,
                             OnPassed on_passed)
    : session_(session), member_(member), address_(address), hash_(hash), on_passed_(std::move(on_passed)) {
  member_.call<etcdserverpb::MemberListResponse>(kSourceMembersPath, etcdserverpb::MemberListRequest(),
                                                 [this](const auto& list) { on_members(list); });
}

void MajorityCheck::on_members(const etcdserverpb::MemberListResponse& list) {
  for (const etcdserverpb::Member& member : list.members()) {
    if (!member.islearner()) voters_.insert(member.id());
  }
  // `etcd grpc-proxy` lists only itself.
  if (!voters_.contains(member_.member()))
    return session_.end(io::to_url(address_) + ": the member that responds is not in its own list, so " + std::string(kIsProxyAdvice));
  found_.insert(member_.member());
  const std::string urls = client_urls_of(list);
  session_.report.set_source_urls(urls);
  if (agreeing_count_ >= quorum()) return conclude();

  const std::vector<io::Address>& named = session_.context.config.standby.source;
  for (const io::Address& address : named) {
    if (address != address_) contact(address, true);
  }
  for (const io::Address& address : addresses_of_urls(urls)) {
    // The password must not go in plain text to an address that the operator has not chosen.
    const bool is_less_secure = address.security == io::Security::none && address_.security != io::Security::none;
    if (!is_less_secure && !std::ranges::contains(named, address)) contact(address, false);
  }
  if (peers_.empty()) conclude();
}

void MajorityCheck::contact(const io::Address& address, bool is_named) {
  Peer& peer = peers_.emplace_back();
  peer.url = io::to_url(address);
  peer.connection = &session_.connect(address, {.connect_timeout = kSourceConnectTimeout},
                                      [this, &peer](const rpc::Status& status) { give_up(peer, status.message); });
  peer.connection->require_one_member();
  const Then log_in = [this, &peer] {
    const StandbyConfig& config = session_.context.config.standby;
    peer.connection->log_in(config.user, config.password, [this, &peer] { identify(peer); });
  };
  if (is_named) return log_in();
  // From here, an advertised URL such as localhost may lead to an unrelated server.
  peer.connection->read_cluster_id([this, &peer, log_in](std::uint64_t cluster) {
    cluster == member_.cluster() ? log_in() : give_up(peer, "no member of the source responds there");
  });
}

// The standby's own members may have the IDs of the source's, but they refuse this linearizable read.
void MajorityCheck::identify(Peer& peer) {
  peer.connection->call<etcdserverpb::RangeResponse>(kRangePath, empty_read(), [this, &peer](const auto& response) {
    const std::uint64_t voter = response.header().member_id();
    if (response.header().cluster_id() != member_.cluster() || !voters_.contains(voter))
      return give_up(peer, "it is no voter of the source");
    if (!found_.insert(voter).second) return finish(peer);
    peer.voter = voter;
    constexpr int kAttempts = 3;
    if (!hash_) return compare_revisions(peer, kAttempts);
    hash_queue_.push_back(&peer);
    if (hash_queue_.size() == 1) compare_next_hash();
  });
}

// Within one history, consecutive linearizable reads never return a lower revision, whichever members serve them. Writes between the
// reads can hide a small difference, so the reads are then repeated.
void MajorityCheck::compare_revisions(Peer& peer, int attempts_left) {
  const auto read = [&peer](Connection& connection, std::function<void(std::int64_t)> then) {
    connection.call<etcdserverpb::RangeResponse>(kRangePath, empty_read(), [&peer, then = std::move(then)](const auto& response) {
      if (!peer.connection->is_closed()) then(response.header().revision());
    });
  };
  read(member_, [this, &peer, read, attempts_left](std::int64_t before) {
    read(*peer.connection, [this, &peer, read, attempts_left, before](std::int64_t theirs) {
      read(member_, [this, &peer, attempts_left, before, theirs](std::int64_t after) {
        if (theirs < before || theirs > after) {
          const std::int64_t ours = theirs < before ? before : after;
          return count(peer, base::format("it has revision {}, but {} has {}", ours, peer.url, theirs));
        }
        before == after || attempts_left == 1 ? count(peer, {}) : compare_revisions(peer, attempts_left - 1);
      });
    });
  });
}

void MajorityCheck::compare_next_hash() {
  ASSERT(hash_.has_value());
  Peer& peer = *hash_queue_.front();
  // For the revision of a compaction, a member returns the hash from before that compaction.
  etcdserverpb::HashKVRequest request;
  request.set_revision(hash_->revision == hash_->compacted ? 0 : hash_->revision);
  const auto on_result = [this, &peer, requested = request.revision()](const rpc::Status& status, std::string& bytes) {
    const std::string at = " at revision " + std::to_string(hash_->revision);
    if (is_error(status, ErrorId::future_rev)) return count(peer, peer.url + " has no state" + at);
    etcdserverpb::HashKVResponse response;
    const bool is_valid = status.code == rpc::StatusCode::ok && node::parse(response, bytes);
    if (!is_valid && !is_error(status, ErrorId::compacted)) return give_up(peer, status.message);
    const SourceHash theirs = source_hash_of(response, requested);
    // A member that has lost a compaction looks like this for ever, so this must not count as a missing response.
    if (!is_valid || theirs.revision != hash_->revision || theirs.compacted != hash_->compacted)
      return count(peer, "its hash" + at + " cannot be compared with that of " + peer.url + ", which is normal after a compaction");
    if (theirs.value == hash_->value) return count(peer, {});
    count(peer, base::format("its hash{} is {}, but that of {} is {}", at, hash_->value, peer.url, theirs.value));
  };
  peer.connection->call_raw(kSourceHashPath, request, on_result, kSourceHashTimeout);
  keep_alive(peer);
}

// A hash may take minutes, so its timeout cannot detect a dead member.
void MajorityCheck::keep_alive(Peer& peer) {
  session_.after(std::chrono::seconds(1), [this, &peer] {
    peer.connection->call<etcdserverpb::MemberListResponse>(kSourceMembersPath, etcdserverpb::MemberListRequest(),
                                                            [this, &peer](const auto& /*list*/) { keep_alive(peer); });
  });
}

void MajorityCheck::count(Peer& peer, const std::string& difference) {
  ASSERT(found_.contains(peer.voter));
  if (difference.empty()) ++agreeing_count_;
  else difference_ = difference;
  finish(peer);
}

void MajorityCheck::give_up(Peer& peer, const std::string& reason) {
  last_error_ = peer.url + ": " + reason;
  finish(peer);
}

void MajorityCheck::finish(Peer& peer) {
  ASSERT(!peer.connection->is_closed());
  peer.connection->close();
  const bool are_all_finished = std::ranges::all_of(peers_, [](const Peer& one) { return one.connection->is_closed(); });
  if (agreeing_count_ >= quorum() || are_all_finished) return conclude();
  if (hash_queue_.empty() || hash_queue_.front() != &peer) return;
  hash_queue_.pop_front();
  if (!hash_queue_.empty()) compare_next_hash();
}

void MajorityCheck::conclude() {
  ASSERT(agreeing_count_ <= found_.size());
  for (Peer& peer : peers_) peer.connection->close();
  if (agreeing_count_ >= quorum()) return on_passed_(agreeing_count_ > 1);
  const std::string url = io::to_url(address_);
  if (!difference_.empty()) {
    return session_.end("no majority of the source's members agrees with " + url + ": " + difference_ +
                        "; if this persists, find the diverged member with `etcdctl endpoint hashkv --cluster` and replace it");
  }
  const std::string cause = last_error_.empty() ? "no other address is known" : last_error_;
  if (session_.context.config.standby.source.size() >= quorum()) {
    return session_.end("too few members of the source respond to confirm the data of " + url + " (" + cause +
                        "); make a majority reachable, or name only one member in --standby-source to trust it alone");
  }
  session_.context.world.observer.log(io::Level::warn, "standby cannot reach a majority of its source, and trusts one member",
                                      {{"member", url}, {"error", cause}});
  on_passed_(agreeing_count_ > 1);
}

}  // namespace etcd
