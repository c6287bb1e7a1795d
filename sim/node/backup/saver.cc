#include "sim/node/backup/saver.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/node/parse.h"

namespace sim::inline lockstep_internal {

namespace {
constexpr base::Duration kSaverTimeout = std::chrono::seconds(10);      // for the next piece
constexpr base::Duration kSaverPause = std::chrono::milliseconds(500);  // before trying another member
}  // namespace

Saver::Saver(const io::World& world, const ClientSetting& setting, base::Duration faults_until, std::vector<SaveLine> lines,
             BackupChecker& oracle, bool& is_finished)
    : world_(world),
      client_(setting.client),
      library_(setting.library),
      faults_until_(faults_until),
      listener_(setting.listener),
      servers_(world, {setting.servers, faults_until, setting.broken, "saver-server", "saver-next-server"}),
      lines_(lines.begin(), lines.end()),
      oracle_(oracle),
      is_finished_(is_finished) {}

void Saver::on_timer() {
  if (channel_ != nullptr && std::exchange(is_resting_, false)) {
    channel_->pause_receiving(*this, false);
    return wake_at(world_.clock.now() + kSaverTimeout);
  }
  if (channel_ != nullptr) return end(false);  // timed out
  if (lines_.empty()) return;
  const base::Instant due(lines_.front().at);
  if (world_.clock.now() < due) return wake_at(due);
  request_snapshot();
}

// The backups of a service need no request for their checks, so that any client gets them.
rpc::CallOptions Saver::call_options() const {
  const bool allows_stale = lines_.front().allows_stale;
  rpc::CallOptions options;
  if (oracle_.is_of_etcd() && !allows_stale) options.metadata.emplace_back(node::kCheckedBackupMetadata, "true");
  if (!oracle_.is_of_etcd() && allows_stale) options.metadata.emplace_back(node::kAllowStaleMetadata, "true");
  if (allows_corrupt_) options.metadata.emplace_back(node::kAllowCorruptMetadata, "true");
  return options;
}

void Saver::request_snapshot() {
  if (listener_ != nullptr) listener_->on_asked({client_, lines_.front().number}, to_text(lines_.front()));
  bytes_.clear();
  floor_ = oracle_.floor(lines_.front().allows_stale);
  channel_ = std::make_unique<rpc::Channel>(world_, servers_.address(), channel_options_of(library_), nullptr);
  channel_->open_stream("/etcdserverpb.Maintenance/Snapshot", call_options(), *this);
  channel_->send(*this, "");
  channel_->half_close(*this);
  wake_at(world_.clock.now() + kSaverTimeout);
}

void Saver::on_message(std::string_view message) {
  etcdserverpb::SnapshotResponse response;
  if (!node::parse(response, message)) return;  // the checksum check then fails
  servers_.on_heard();
  bytes_ += response.blob();
  const base::Duration rest = is_recovery_phase() ? base::Duration() : lines_.front().rest;
  is_resting_ = rest > base::Duration();
  if (is_resting_) channel_->pause_receiving(*this, true);
  wake_at(world_.clock.now() + (is_resting_ ? rest : kSaverTimeout));
}

void Saver::on_status(const rpc::Status& status) {
  const bool has_file = status.code == rpc::StatusCode::ok;
  allows_corrupt_ = oracle_.is_of_etcd() && status.code == rpc::StatusCode::data_loss;
  if (listener_ != nullptr) {
    listener_->on_ended({client_, lines_.front().number}, has_file ? OperationEnd::answered : OperationEnd::refused, to_text(status));
  }
  if (has_file) oracle_.on_saved(std::exchange(bytes_, {}), floor_, Subject{OperationName{client_, lines_.front().number}, {}, {}, {}});
  end(has_file);
}

// The channel may be the caller, so it is destroyed in a later turn.
void Saver::end(bool has_file) {
  timer_.disarm();
  ended_ = has_file;
  world_.loop.at_end_of_turn(hook_);
}

void Saver::on_end_of_turn() {
  const bool has_file = *std::exchange(ended_, std::nullopt);
  channel_.reset();
  is_resting_ = false;
  if (has_file || !is_recovery_phase()) lines_.pop_front();
  if (!has_file) servers_.go_elsewhere();
  if (lines_.empty()) is_finished_ = has_file;
  else wake_at(std::max(base::Instant(lines_.front().at), world_.clock.now() + kSaverPause));
}

}  // namespace sim
