// core/node/cluster/join.h: how a member comes into a cluster that exists: it asks who belongs there, and finds itself (behaviour reference §7.2).
//   idle -> asking (everybody of --initial-cluster, one after the other: who belongs, and who was removed) -> (looking up URLs) -> done:
//   what it is, or why it cannot be
//
// One that lags may know a member that was there before, at the same URLs: whoever knows that it was removed knows better.
//
// It is the one that --initial-cluster has by its name: the cluster knows its URLs since `member add`, so what it advertises does not
// matter. URLs that are spelled otherwise there are looked up before anything is refused (url_addresses.h).
//
// The cluster's id, this member's and the group come from there. What it begins with is the group of now: the log that it then
// gets tells of all that was before.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/api/cluster.pb.h"
#include "core/base/result.h"
#include "core/node/cluster/url_addresses.h"
#include "core/node/config.h"
#include "core/peer/peer_question.h"
#include "core/raft/configuration.h"
#include "io/callback.h"
#include "io/world.h"
#include "storage/wal/wal.h"

namespace node::inline lockstep_internal {

struct Joined {
  wal::Identity identity;
  raft::Configuration configuration;
};

// Each entry of --initial-cluster stands for one member of the cluster, by its peer URLs, and this member's for one that has never
// run: a member that has and lost its log has forgotten what it promised. invalid, with etcd's texts.
base::Result<Joined> join(const Config& config, const etcdserverpb::MemberListResponse& cluster, const UrlAddresses& addresses = {});

// Of what several members say of the cluster, what this one goes by. Lists with a member at its URLs that anybody says was removed are
// of an earlier time. Of the others, one that has heard of it that it runs has the last word; whoever lists it knows more than who does
// not. invalid likewise; unavailable: there is no list.
base::Result<Joined> join(const Config& config, const std::vector<etcdserverpb::MemberListResponse>& lists,
                          const std::set<base::MemberId>& removed, const UrlAddresses& addresses = {});

// Once, perhaps within start(); may destroy the question.
using OnJoined = io::CallbackOf<void(base::Result<Joined> joined)>;

class JoinQuestion final {
 public:
  // Without `names` URLs are the same by their text alone. Requires: validate_bootstrap(config) succeeded.
  JoinQuestion(const io::World& world, const Config& config, HostNames* names, OnJoined on_joined);
  void start();

 private:
  void on_peer_answer(peer::PeerQuestion& question, std::optional<std::string> answer);
  void on_addresses_learnt(bool is_over);
  void ask_next();
  void end();
  bool may_be_spelled_otherwise() const;
  void look_up_urls();

  const io::World& world_;
  const Config& config_;
  HostNames* const names_;
  const OnJoined on_joined_;
  std::size_t next_ = 0;  // of the initial cluster
  bool asks_removed_ = false;  // after who belongs
  std::vector<etcdserverpb::MemberListResponse> lists_;
  std::set<base::MemberId> removed_;
  std::unique_ptr<peer::PeerQuestion> question_;
  UrlAddresses addresses_;
  std::unique_ptr<AddressSearch> search_;
};

}  // namespace node
