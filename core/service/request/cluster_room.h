// core/service/request/cluster_room.h: what the leader's disk, and the disks of a quorum, can still take.
//
// A follower must store whatever its leader has admitted. If a quorum cannot, the erasures that would help are stuck behind those entries.
// So the leader asks its followers for their room, and subtracts what it admits until their next responses. It asks again when a quarter of
// that room is used, so a stream of writes cannot overtake its knowledge. It also asks when it is elected, and every few seconds while
// the room is small, because an operator may enlarge a disk.
//
// A minority without room stops no write. A follower that does not respond, such as one of release 0.6.0, does not count.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/forwarding/peer_round.h"
#include "core/node/request/context.h"
#include "core/service/state/growth.h"

namespace service::inline lockstep_internal {

// nothing -> lockstep.RoomReport
inline constexpr std::string_view kPeerRoomPath = "/lockstep.service.Peers/Room";

class ClusterRoom final : public DiskGate {
 public:
  // `context` outlives it.
  explicit ClusterRoom(node::Context& context) : context_(context) {}

  // This member's response on kPeerRoomPath.
  std::string report() const;
  // Call it with MemberId::none when the member stops.
  void on_leader(base::MemberId leader);

  // It is true on a member that does not lead.
  bool have_followers_room_for(std::size_t bytes) const { return admitted_bytes_ + bytes < ends_.data; }

  // DiskGate
  sqlite::DiskRoom room() const override;
  void on_admitted(std::size_t bytes) override;

 private:
  struct Follower {
    sqlite::DiskRoom ends;  // the values of `admitted_bytes_` at which its room ends
    int missed_count = 0;   // of its last rounds
  };

  void ask();
  void on_responses(const std::vector<node::PeerResponse>& responses);
  std::optional<sqlite::DiskRoom> ends_in(const node::PeerResponse& response) const;
  sqlite::DiskRoom ends_of_quorum() const;

  node::Context& context_;
  bool is_leading_ = false;
  bool is_asking_ = false;
  std::uint64_t admitted_bytes_ = 0;  // in this process
  std::uint64_t asked_at_bytes_ = 0;  // that count when the last round began
  std::uint64_t next_at_bytes_ = 0;   // and the one at which the next begins early
  std::map<base::MemberId, Follower> followers_;
  sqlite::DiskRoom ends_;  // of a quorum
  node::PeerRound round_{context_.world, [this](const std::vector<node::PeerResponse>& responses) { on_responses(responses); }};
  io::Timer timer_{[this] { ask(); }};
};

}  // namespace service
