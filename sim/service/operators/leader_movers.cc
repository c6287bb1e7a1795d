#include "sim/service/operators/leader_movers.h"

#include <chrono>
#include <deque>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/maintenance.pb.h"
#include "core/node/parse.h"
#include "sim/alarms.h"
#include "sim/node/client/caller.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr std::string_view kMoveLeaderLine = "move leader";
constexpr base::Duration kMoveTimeout = std::chrono::seconds(2);

class LeaderMover final : public io::sim::Program {
 public:
  LeaderMover(io::sim::Node& node, const std::vector<LeaderMovers::Line>& lines, const Plan& plan, const std::vector<io::Address>& members)
      : node_(node), alarms_(node.world().clock), ids_(members.size()) {
    for (const io::Address& member : members) {
      callers_.emplace_back(node.world(), ServerChoiceOptions{{member}, plan.faults_until, {}, "move-server", "move-next-server"},
                            kMoveTimeout);
    }
    for (const LeaderMovers::Line& line : lines) alarms_.after(line.at - node.host().now().since_start(), [this] { ask_all(); });
  }

 private:
  void ask_all() {
    for (std::size_t member = 0; member < callers_.size(); ++member) {
      callers_[member].ask("/etcdserverpb.Maintenance/Status", {}, [this, member](const rpc::Status& status, std::string_view bytes) {
        etcdserverpb::StatusResponse response;
        if (status.code != rpc::StatusCode::ok || !node::parse(response, bytes)) return;
        ids_[member] = response.header().member_id();
        if (response.leader() == ids_[member]) alarms_.after({}, [this, member] { move_from(member); });
      });
    }
  }

  void move_from(std::size_t leader) {
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(ids_[io::below(node_.world().random.draw("leader-mover", {++move_count_}), ids_.size())]);
    callers_[leader].ask_and_wait(
        "/etcdserverpb.Maintenance/MoveLeader", request.SerializeAsString(),
        [](const rpc::Status& /*status*/, std::string_view /*bytes*/) {}, kMoveTimeout);
  }

  io::sim::Node& node_;
  Alarms alarms_;
  std::deque<Caller> callers_;      // one for each machine
  std::vector<std::uint64_t> ids_;  // likewise; 0 until it has responded
  std::uint64_t move_count_ = 0;
};

}  // namespace

void draw_leader_mover(io::sim::Decisions& decisions, Plan& plan) {
  if (!decisions.happens("plan-leader-mover", {}, 250'000)) return;
  std::vector<Operation> lines;
  for (std::uint32_t number = 0; number < 12; ++number) {
    const base::Duration at = decisions.between("plan-move-at", {number}, {}, plan.faults_until * 4 / 5);
    lines.push_back({plan.clients, number, at, std::string(kMoveLeaderLine)});
  }
  append_client(std::move(lines), plan);
}

base::Result<bool> LeaderMovers::take(const Operation& line) {
  if (line.what == kMoveLeaderLine) lines_.add(line.client, {line.at});
  return line.what == kMoveLeaderLine;
}

std::unique_ptr<io::sim::Program> LeaderMovers::start(io::sim::Node& node, ClientSetting setting) {
  return std::make_unique<LeaderMover>(node, lines_.of(setting.client), plan_, setting.servers);
}

}  // namespace sim::service
