#include "sim/service/scenario/lineages.h"

#include <string>
#include <utility>

#include "core/service/server/application.h"
#include "core/service/state/header.h"
#include "sim/node/lineage/lineage_scenario.h"

namespace sim::service::inline lockstep_internal {

namespace {

class ServiceLineages final : public LineageApplication {
 public:
  explicit ServiceLineages(Workload workload) : workload_(std::move(workload)) {}

  std::unique_ptr<node::Application> make(const io::World& world, const node::Config& config, const node::Tuning& tuning) const override {
    ::service::Options options;
    options.make_service = workload_.make_service;
    options.config = config;
    options.tuning.log_segment_bytes = tuning.log_segment_bytes;
    options.tuning.state_check_interval = tuning.state_check_interval;
    if (workload_.definition().authenticator) options.admins = {std::string(kAdministrator)};
    else options.is_admin_peer = may_be_operator;
    return ::service::make_application(world, workload_.make_service(), std::move(options));
  }

  // The tables of a backup are empty, which is a valid state of every service. Backups differ in their number of writes.
  base::Status restore(const io::World& world, std::uint32_t backup, const node::RestoreTarget& target,
                       node::RestoreTimeouts& timeouts) const override {
    ::service::Header header;
    header.name = workload_.definition().name;
    header.version = workload_.definition().version;
    header.write_count = backup;
    const sqlite::Row row{::service::Header::kBucket, ::service::Header::kRow, 0, 0, encode(header)};
    const auto rows = [&row](node::RowConsumer& consumer) { return consumer.take(row.view()); };
    return node::restore_rows(world.disk, world.random, rows, target, timeouts);
  }

  bool awaits_founding() const override { return true; }

  std::string fault_after_resumption(const std::string& metrics) const override {
    return metrics.contains("{kind=\"held\"") ? "" : "resumes from a backup or a survivor, but does not hold its work";
  }

 private:
  const Workload workload_;
};

}  // namespace

std::unique_ptr<Scenario> make_lineage(const Workload& workload) {
  return make_lineage_scenario(std::make_unique<ServiceLineages>(workload));
}

}  // namespace sim::service
