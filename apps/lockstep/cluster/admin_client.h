// apps/lockstep/cluster/admin_client.h: sends administrative requests to a cluster, and fails over between its endpoints.
//
// Each attempt at a change connects to one endpoint, logs in, and reads the member list through the leader. So a change is only sent to a
// member that has just had a quorum, and only to the cluster that responded first. An attempt that follows one with an unknown outcome
// sees in that list whether anything is left to do.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lockstep/bench/run.h"
#include "apps/lockstep/client/client_flags.h"
#include "apps/lockstep/cluster/member_list.h"
#include "core/api/cluster.pb.h"
#include "core/rpc/client.h"

namespace lockstep {

class AdminClient final : private rpc::ChannelListener {
 public:
  // Sends requests with call(), and returns the status of the last one or a refusal(). It must be safe to repeat.
  using Attempt = std::function<rpc::Status(const MemberList& current)>;
  static rpc::Status refusal(std::string why) { return {rpc::StatusCode::aborted, std::move(why)}; }

  // Both arguments must outlive the client. Requires: `options` has an endpoint.
  AdminClient(BenchWorld& world, const ClientOptions& options);
  AdminClient(const AdminClient&) = delete;
  AdminClient& operator=(const AdminClient&) = delete;
  ~AdminClient() = default;

  // Without a quorum it returns one member's own list, and prints a warning.
  base::Result<MemberList> list();
  // Repeats `attempt` until it succeeds, is refused, or the command's timeout has passed. Fails with `outcome_unknown` if one of its
  // requests may have had an effect.
  base::Status change(const Attempt& attempt);
  // Runs `attempt` once at each endpoint, which needs no quorum. Returns the failures, each with its endpoint and advice.
  std::vector<std::string> visit_all(const Attempt& attempt);
  // Waits briefly, and returns false if the command's time is over.
  bool pause_before_retry();
  // Blocks until the current endpoint responds. Requires: an attempt is running.
  rpc::Status call(std::string_view path, const google::protobuf::MessageLite& request, google::protobuf::MessageLite& response);

 private:
  enum class Mode : std::uint8_t { change, linearizable_read, local_read };

  void on_connected() override { is_connected_ = true; }
  void on_disconnected(const base::Error& /*why*/) override {}
  base::Status run(Mode mode, const Attempt& attempt);
  rpc::Status open(const io::Address& endpoint, Mode mode, MemberList& list);
  rpc::Status log_in();
  void pause();
  base::Instant now() const { return world_.world().clock.now(); }

  BenchWorld& world_;
  const ClientOptions& options_;
  const base::Duration timeout_;
  const base::Instant began_ = now();
  std::optional<std::uint64_t> cluster_;  // the cluster ID of the first endpoint that responded
  rpc::CallOptions call_options_;
  bool is_connected_ = false;  // the current endpoint has completed the HTTP/2 handshake
  std::optional<rpc::Channel> channel_;
};

// The members in a response to any of the Cluster methods.
template <typename Response>
MemberList member_list_in(const Response& response) {
  MemberList list{response.header().cluster_id(), {}};
  for (const etcdserverpb::Member& member : response.members()) {
    list.members.push_back({member.id(),
                            member.name(),
                            {member.peerurls().begin(), member.peerurls().end()},
                            {member.clienturls().begin(), member.clienturls().end()},
                            member.islearner()});
  }
  return list;
}

}  // namespace lockstep
