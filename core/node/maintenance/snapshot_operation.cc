#include "core/node/maintenance/snapshot_operation.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/assert.h"
#include "core/base/mark.h"
#include "core/base/proto_wire.h"
#include "core/base/release.h"
#include "core/base/varint.h"
#include "core/node/backup/store_snapshot.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/request/authenticator.h"
#include "core/node/request/running_application.h"
#include "io/measure_list.h"

namespace node::inline lockstep_internal {

namespace {

// Field numbers of etcdserverpb.SnapshotResponse.
constexpr std::uint32_t kRemainingBytes = 2;
constexpr std::uint32_t kBlob = 3;
constexpr std::uint32_t kVersion = 4;

constexpr std::size_t kBlobBytes = 32U << 10U;  // etcd's chunk size
constexpr base::Duration kLookInterval = std::chrono::seconds(1);

io::LogField total_bytes(const BackupSource& file) { return {"total-bytes", static_cast<std::int64_t>(file.size())}; }

rpc::Status refusal_for_corruption(SnapshotContent content) {
  const std::string override_advice = content == SnapshotContent::backup ? ", or insist with --allow-corrupt" : "";
  return {rpc::StatusCode::data_loss,
          "lockstep: the CORRUPT alarm is active, and this member may lack acknowledged writes; "
          "use a member that the alarm does not concern" +
              override_advice};
}

}  // namespace

rpc::Status unconfirmed_backup() {
  return {rpc::StatusCode::unavailable,
          "lockstep: this member cannot confirm that it has all acknowledged writes, because it has no quorum, lags, or is blocked by a "
          "crashed handler; use another member, or accept its own state with --allow-stale"};
}

rpc::StreamReceiver* SnapshotHandler::open(rpc::StreamCall& call) {
  if (const std::optional<ErrorId> refused = check_gates(context_, call)) {  // learners serve backups too
    call.finish(to_status(*refused));
    return nullptr;
  }
  SnapshotOperation& operation = operations_.take(context_, reader_pool_, slices_, operations_);
  operation.start(call, content_);
  return &operation;
}

void SnapshotOperation::start(rpc::StreamCall& call, SnapshotContent content) {
  ASSERT(call_ == nullptr);
  content_ = content;
  call_ = &call;
  has_request_ = false;
}

void SnapshotOperation::on_message(std::string_view /*message*/) {
  if (std::exchange(has_request_, true)) return;  // the request is empty, and further messages are ignored
  // A token that is ahead can be checked only after the read index.
  if (!context_.callers.is_ahead(*call_)) {
    if (waives(kAllowStaleMetadata)) return begin();
    if (const std::optional<rpc::Status> refused = refusal()) return finish(*refused);
  }
  if (context_.is_stopped) return finish(to_status(ErrorId::stopped));  // it has stopped since check_gates()
  begin_waiting();
}

void SnapshotOperation::on_half_close() {
  if (!has_request_) finish(to_status(ErrorId::unmarshal_failed));
}

void SnapshotOperation::on_read_refused(ErrorId why) {
  if (waives(kAllowStaleMetadata)) return finish(to_status(why));  // it has waited only for the token
  // Backup jobs do not retry, and must not fail because of an election.
  if (why == ErrorId::leader_changed && !context_.is_stopped) return begin_waiting();
  const bool may_insist = why == ErrorId::timeout && content_ == SnapshotContent::backup;
  finish(may_insist ? unconfirmed_backup() : to_status(why));
}

bool SnapshotOperation::waives(std::string_view metadata) const {
  if (content_ != SnapshotContent::backup) return false;
  const bool is_checked = context_.application->checks_every_backup() || call_->metadata(kCheckedBackupMetadata).has_value();
  return !is_checked || call_->metadata(metadata).has_value();
}

std::optional<rpc::Status> SnapshotOperation::refusal() const {
  if (const std::optional<ErrorId> refused = context_.callers.refused_as_admin(*call_)) return to_status(*refused);
  if (content_ == SnapshotContent::backup && !context_.application->has_data_for_backup()) {
    return rpc::Status{rpc::StatusCode::unavailable,
                       "lockstep: this new cluster or standby has no data for a backup yet; try again when it serves"};
  }
  if (may_be_corrupt(context_.machine) && !waives(kAllowCorruptMetadata)) return refusal_for_corruption(content_);
  return std::nullopt;
}

void SnapshotOperation::begin() {
  if (const std::optional<rpc::Status> refused = refusal()) return finish(*refused);
  is_measured_ = false;
  began_at_ = context_.world.clock.now();
  sent_ = 0;
  begin_reading(2);
}

// --- making it ---------------------------------------------------------------------------------------

void SnapshotOperation::on_moment(base::EntryId applied) {
  const bool is_backup = content_ == SnapshotContent::backup;
  is_marked_ = may_be_corrupt(context_.machine) && waives(kAllowCorruptMetadata);
  file_ = is_backup ? context_.application->make_backup(applied) : std::make_unique<StoreSnapshot>(applied, state_hash());
  work_on();
}

base::Status SnapshotOperation::work(sqlite::Rows& rows) {
  const std::size_t bytes = context_.tuning.stream_queued_bytes_max;
  const base::Result<bool> has_more = is_measured_ ? file_->write_some(rows, bytes, bytes_) : file_->measure_some(rows, bytes);
  if (!has_more) return base::fail(has_more.error());
  has_more_ = *has_more;
  return {};
}

void SnapshotOperation::on_worked() {
  if (is_measured_) return slices_.add(*this);
  if (!has_more_) {
    is_measured_ = true;
    context_.world.observer.log(io::Level::info, "sending database snapshot to client",
                                {total_bytes(*file_), {"storage-version", std::string_view(file_->storage_version())}});
  }
  work_on();
}

// --- sending -----------------------------------------------------------------------------------------

void SnapshotOperation::run_slice() {
  if (!call_->has_room(context_.tuning.stream_queued_bytes_max)) {
    unread_ = call_->queued_bytes();
    waits_since_ = context_.world.clock.now();
    context_.world.clock.arm(timer_, waits_since_ + kLookInterval);
    return call_->want_room();
  }
  if (!send_some()) return slices_.add(*this);
  if (has_more_) return work_on();
  // The alarm comes some seconds after the divergence, so it also concerns a file that was begun before it.
  if (!is_marked_ && may_be_corrupt(context_.machine)) {
    return on_unreadable(
        {rpc::StatusCode::data_loss, "lockstep: the CORRUPT alarm was raised while this member sent its state; try again"});
  }
  const std::string checksum = file_->checksum();
  context_.world.observer.log(io::Level::info, "sending database sha256 checksum to client",
                              {total_bytes(*file_), {"checksum-size", static_cast<std::int64_t>(checksum.size())}});
  send(checksum);
  context_.world.observer.log(io::Level::info, "successfully sent database snapshot to client", {total_bytes(*file_)});
  context_.world.observer.measures().add(io::Timed::store_backup, context_.world.clock.moment() - began_at_);
  finish({});
}

// Returns true if less than one full message is left, or nothing at all at the end of the file.
bool SnapshotOperation::send_some() {
  std::string_view rest = bytes_;
  const std::size_t least = has_more_ ? kBlobBytes : 1;
  for (std::size_t i = 0; i < context_.tuning.backup_chunks_per_turn && rest.size() >= least; ++i) {
    const std::string_view blob = rest.substr(0, kBlobBytes);
    rest.remove_prefix(blob.size());
    sent_ += blob.size();
    send(blob);
  }
  bytes_.erase(0, bytes_.size() - rest.size());
  return bytes_.size() < least;
}

void SnapshotOperation::send(std::string_view blob) {
  std::string before;
  base::wire::append_int64(before, kRemainingBytes, static_cast<std::int64_t>(file_->size() - sent_));
  base::append_varint(before, base::wire::tag(kBlob, base::wire::kBytes));
  base::append_varint(before, blob.size());
  std::string after;
  base::wire::append_bytes(after, kVersion, file_->storage_version());
  call_->send({before, blob, after});
}

void SnapshotOperation::on_room() {
  timer_.disarm();
  slices_.begin(*this);
}

void SnapshotOperation::on_timer() {
  const base::Instant now = context_.world.clock.now();
  if (context_.is_stopping) return on_unreadable(to_status(ErrorId::stopped));
  const std::size_t unread = call_->queued_bytes();
  if (unread < unread_ || unread == 0) waits_since_ = now;  // 0: the wait is for the member's memory, not for the client
  unread_ = unread;
  const std::chrono::seconds timeout(context_.tuning.backup_untaken_seconds);
  if (now - waits_since_ < timeout) return context_.world.clock.arm(timer_, now + kLookInterval);
  context_.world.observer.reached(base::Mark::backup_untaken);
  on_unreadable({rpc::StatusCode::deadline_exceeded, "etcdserver: snapshot aborted: the client has not read any data for a minute"});
}

// --- the end -----------------------------------------------------------------------------------------

void SnapshotOperation::on_unreadable(const rpc::Status& why) {
  context_.world.observer.log(io::Level::warn, "aborted sending database snapshot to client",
                              {{"sent-bytes", static_cast<std::int64_t>(sent_)}, {"error", std::string_view(why.message)}});
  finish(why);
}

void SnapshotOperation::finish(const rpc::Status& status) {
  call_->finish(status);
  leave();
}

// A backup may hold many users and leases, which take long to free.
void SnapshotOperation::on_idle() {
  const bool is_large = file_ != nullptr && file_->bytes() > context_.tuning.backup_freed_on_loop_bytes && !context_.is_stopping;
  if (is_large) context_.machine.off_loop().free(std::shared_ptr<BackupSource>(std::move(file_)));
  file_.reset();
  base::release(bytes_);
  pool_.give_back(*this);
}

void SnapshotOperation::leave() {
  call_ = nullptr;
  timer_.disarm();
  stop_waiting();
  Sliced::unlink();
  end_reading();
}

}  // namespace node
