#include "sim/node/members/operators.h"

#include <algorithm>
#include <utility>

#include "sim/node/members/member_world.h"
#include "sim/node/sizes/sizes.h"

namespace sim::inline lockstep_internal {

namespace {

class OperatorProgram final : public io::sim::Program {
 public:
  template <typename... Args>
  OperatorProgram(io::sim::Node& node, std::uint32_t client, bool speaks_tls, Args&&... args)
      : world_(node.world(), "c" + std::to_string(client), kMembersMax + 1 + client, speaks_tls),
        operator_(world_.world(), std::forward<Args>(args)...) {
    operator_.start();
  }

 private:
  MemberWorld world_;
  Operator operator_;
};

}  // namespace

void Operators::on_committed(const base::Entry& entry, base::Duration /*now*/) {
  oracle_.on_committed(entry);
  roster_.on_committed(entry.id.term);
}

base::Result<bool> Operators::take(const Operation& line) {
  const std::optional<GroupChange> change = parse_change(line.what);
  if (!change) return false;
  if (plan_.spares == 0)
    return base::fail(base::Code::invalid, "`" + line.what + "` changes the membership, but the plan has no spare machine");
  lines_.add(line.client, {line.number, line.at, *change});
  return true;
}

std::unique_ptr<io::sim::Program> Operators::start(io::sim::Node& node, ClientSetting setting) {
  OperatorOptions options;
  options.client = setting.client;
  options.listener = setting.listener;
  options.waits = setting.waits();
  options.voters_min = voters_min(plan_);
  options.faults_until = plan_.faults_until;
  options.begins_until = std::max(plan_.faults_until - kNoChangeBefore, base::Duration::zero());
  options.broken = std::move(setting.broken);
  const std::uint32_t client = setting.client;
  return std::make_unique<OperatorProgram>(node, client, members_speak_tls(plan_), std::move(options), lines_.of(client), roster_, oracle_,
                                           counts_, lines_.is_finished(client));
}

std::optional<SystemUnderTest::Waiting> Operators::unchanged() const {
  const std::optional<std::uint32_t> client = lines_.unfinished(base::Duration::zero());
  if (!client) return std::nullopt;
  return SystemUnderTest::Waiting{"operator " + std::to_string(*client) +
                                  " has not finished, or a member that it started never became ready"};
}

void Operators::add_counts(std::map<std::string, std::uint64_t>& counts) const {
  if (plan_.spares == 0) return;
  for (std::size_t kind = 0; kind < kGroupChangeCount; ++kind) {
    const std::string name = "member_" + std::string(name_of(static_cast<GroupChange>(kind)));
    const ChangeCounts& changes = counts_[kind];
    counts[name + "_asked"] = changes.asked;
    counts[name + "_done"] = changes.done;
    counts[name + "_dropped"] = changes.dropped;
    counts[name + "_refused"] = changes.refused;
    counts[name + "_unknown"] = changes.unknown;
  }
  counts["members_started"] = roster_.starts();
  counts["members_moved"] = roster_.moves();
}

}  // namespace sim
