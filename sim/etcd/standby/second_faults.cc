#include "sim/etcd/standby/second_faults.h"

#include "sim/etcd/standby/cutover.h"

namespace sim::etcd::inline lockstep_internal {

void SecondFaults::on_step(std::uint32_t member, std::uint64_t fence, const std::string& step, io::Random& random) {
  const base::Duration now = cutover_.nodes.at(member)->host().now().since_start();
  if (!cutover_.traits.has_second_faults || now >= cutover_.plan.faults_until || !steps_.emplace(fence, step).second) return;
  if (cutover_.nodes.size() < cutover_.plan.members) return;
  const auto draw = [this, &random](std::string_view purpose, std::uint64_t bound) {
    return static_cast<std::uint32_t>(io::below(random.draw(purpose, {steps_.size()}), bound));
  };
  // The standby's leader does the work of each step, and is usually the first member to apply an entry.
  if (member >= cutover_.sources) worker_ = member;
  const std::uint32_t victim = draw("second-fault-hits-other", 3) == 0 ? draw("second-fault-victim", cutover_.plan.members) : worker_;
  io::sim::Node& node = *cutover_.nodes.at(victim);
  if (!node.is_up()) return;
  const base::Duration lasting = std::chrono::milliseconds(50U << draw("second-fault-lasting", 7));
  const auto count = [this, &step](const std::string& fault) { ++cutover_.counts[fault + "_in_" + step]; };
  const std::uint32_t kind = draw("second-fault-kind", 6);
  if (kind == 0) {
    count("crash");
    cutover_.machines->restart(victim);
  } else if (kind == 1) {
    count("pause");
    node.pause(lasting);
  } else if (kind == 2) {
    count("full_disk");
    node.disk_faults().is_full = true;
    full_until_[victim] = now + lasting;
  } else if (kind == 3) {
    // Each cluster must keep a quorum. The restart makes the member read its files.
    const bool is_of_source = victim < cutover_.sources;
    const std::uint32_t spare = (is_of_source ? cutover_.sources : cutover_.plan.members) - 1;
    if (!is_spare_member(spare, cutover_.sources)) return;
    const char* const file = draw("second-fault-file", 2) == 0 ? "store-1/db" : "store-1/db-wal";
    if (!cutover_.nodes.at(spare)->rot(file, random.draw("second-fault-bit", {steps_.size()}))) return;
    count("damage");
    damaged_.insert(spare);
    cutover_.machines->restart(spare);
  }
}

void SecondFaults::on_time(base::Duration now) {
  for (const auto& [member, until] : full_until_) {
    if (until <= now) cutover_.nodes.at(member)->disk_faults().is_full = false;
  }
  std::erase_if(full_until_, [now](const auto& full) { return full.second <= now; });
}

}  // namespace sim::etcd
