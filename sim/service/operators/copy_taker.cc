#include "sim/service/operators/copy_taker.h"

#include <chrono>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/assert.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/node/parse.h"
#include "sim/node/archive/archive_clients.h"

namespace sim::service::inline lockstep_internal {

CopyTaker::CopyTaker(io::sim::Node& node, CopyPlan plan) : world_(node.world()), plan_(std::move(plan)), alarms_(world_.clock) {
  ASSERT(plan_.archiver_delay < plan_.end);
  alarms_.after(plan_.archiver_delay, [this] {
    archive::ArchiverOptions options;
    options.members = plan_.members;
    options.files.file_time = std::chrono::seconds(3);
    options.base_delay_max = std::chrono::seconds(2);
    if (plan_.base_interval != base::Duration()) options.base_interval = plan_.base_interval;
    archiver_.emplace(world_, std::move(options), io::call_to<&CopyTaker::on_refused>(this));
  });
  alarms_.after(plan_.end, [this] { archiver_->stop(*this); });
  save_backup();
}

CopyTaker::~CopyTaker() {
  if (channel_ != nullptr) channel_->cancel(*this);
}

// It asks the members in turn, and insists in every second round.
void CopyTaker::save_backup() {
  if (world_.clock.now().since_start() >= plan_.end) return;
  const std::size_t member = backup_count_ % plan_.members.size();
  rpc::CallOptions options{world_.clock.now() + std::chrono::seconds(2), {}};
  if (backup_count_ / plan_.members.size() % 2 == 1) options.metadata.emplace_back(node::kAllowCorruptMetadata, "true");

  backup_.clear();
  channel_ = std::make_unique<rpc::Channel>(world_, plan_.members[member], rpc::ChannelOptions{}, nullptr);
  channel_->open_stream("/etcdserverpb.Maintenance/Snapshot", options, *this);
  channel_->send(*this, "");
  channel_->half_close(*this);
}

void CopyTaker::on_message(std::string_view message) {
  etcdserverpb::SnapshotResponse response;
  if (node::parse(response, message)) backup_ += response.blob();
}

void CopyTaker::on_status(const rpc::Status& status) {
  const auto member = static_cast<std::uint32_t>(backup_count_++ % plan_.members.size());
  if (status.code == rpc::StatusCode::ok) plan_.on_backup(member, backup_);
  alarms_.after(std::chrono::milliseconds(700), [this] { save_backup(); });
}

void CopyTaker::complete(base::Status status) {
  ASSERT(status.has_value());
  plan_.on_archive(files_on(world_.disk));
}

}  // namespace sim::service
