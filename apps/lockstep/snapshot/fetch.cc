#include "apps/lockstep/snapshot/fetch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/node/errors.h"
#include "core/node/maintenance/snapshot_operation.h"

namespace lockstep {

namespace {

// A server may read its whole store to compute the size before it sends the first byte.
constexpr std::chrono::minutes kSnapshotSilence(10);
constexpr unsigned kSnapshotTriesMax = 4;  // while the server rejects the token, or the leader changes

// Formats the bytes as Go prints a byte slice: `[1 2 3]`.
std::string as_numbers(std::string_view bytes) {
  std::string out = "[";
  for (const char byte : bytes) out.append(out.size() == 1 ? "" : " ").append(std::to_string(static_cast<unsigned char>(byte)));
  return out + "]";
}

}  // namespace

void SnapshotChecksum::add(std::string_view bytes) {
  bytes_ += bytes.size();
  if (bytes.size() >= node::kChecksumBytes) {
    sum_.add(last_);
    sum_.add(bytes.substr(0, bytes.size() - node::kChecksumBytes));
    last_ = bytes.substr(bytes.size() - node::kChecksumBytes);
    return;
  }
  last_ += bytes;
  if (last_.size() <= node::kChecksumBytes) return;
  const std::size_t passed = last_.size() - node::kChecksumBytes;
  sum_.add(std::string_view(last_).substr(0, passed));
  last_.erase(0, passed);
}

base::Status SnapshotChecksum::check() const {
  if (bytes_ % node::kChecksumAlignment != node::kChecksumBytes) {
    return base::fail(base::Code::damaged, "sha256 checksum not found [bytes: " + std::to_string(bytes_) + "]");
  }
  const std::string sum = sum_.value();
  if (sum != last_) return base::fail(base::Code::damaged, "expected sha256 " + as_numbers(last_) + ", got " + as_numbers(sum));
  return {};
}

SnapshotFetch::SnapshotFetch(BenchWorld& world, const ClientOptions& client, PartFile& file, AllowedBackups allowed)
    : clock_(world.world().clock),
      client_(client),
      address_(client.endpoints.front()),
      file_(file),
      allowed_(allowed),
      session_(world, address_, 0, kSnapshotSilence, *this),
      channel_(session_.connect()) {}

void SnapshotFetch::set_timeout(std::optional<base::Duration> timeout) {
  timer_.disarm();
  if (timeout) clock_.arm(timer_, clock_.now() + *timeout);
}

void SnapshotFetch::on_timer() {
  session_.fail(base::Code::unavailable,
                to_text(address_) + (tries_ == 0 ? ": not connected within --dial-timeout" : ": not finished within --command-timeout"));
}

base::Status SnapshotFetch::perform() {
  set_timeout(client_.dial_timeout);
  base::Status done = session_.perform();
  set_timeout(std::nullopt);
  progress_.clear();
  return done;
}

// etcd ignores the metadata of request_snapshot(), and sends what it has applied. A linearizable read makes that everything.
void SnapshotFetch::begin_attempt() {
  if (++tries_ == 1) set_timeout(client_.command_timeout);
  if (allowed_.stale) return request_snapshot();
  is_catching_up_ = true;
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  channel_.unary("/etcdserverpb.Cluster/MemberList", request.SerializeAsString(), session_.call_options(), *this);
}

void SnapshotFetch::on_caught_up(const rpc::Status& status) {
  const bool has_new_leader = status.message == node::ErrorId::leader_changed.text;
  if (has_new_leader && tries_ < kSnapshotTriesMax) return begin_attempt();
  if (has_new_leader || status.message == node::ErrorId::timeout.text || status.message == node::ErrorId::no_leader.text) {
    return session_.fail(base::Code::unavailable, to_text(address_) + ": " + to_text(node::unconfirmed_backup()));
  }
  // The member decides about any other error. A learner, for example, refuses the read, but takes a read index for its backup.
  request_snapshot();
}

void SnapshotFetch::request_snapshot() {
  rpc::CallOptions options = session_.call_options();
  options.metadata.emplace_back(node::kCheckedBackupMetadata, "true");
  if (allowed_.stale) options.metadata.emplace_back(node::kAllowStaleMetadata, "true");
  if (allowed_.corrupt) options.metadata.emplace_back(node::kAllowCorruptMetadata, "true");
  channel_.open_stream("/etcdserverpb.Maintenance/Snapshot", options, *this);
  channel_.send(*this, etcdserverpb::SnapshotRequest().SerializeAsString());
  channel_.half_close(*this);
}

void SnapshotFetch::on_message(std::string_view message) {
  if (session_.is_over() || is_catching_up_) return;
  session_.note_progress();
  has_received_ = true;
  etcdserverpb::SnapshotResponse response;
  if (!response.ParseFromArray(message.data(), static_cast<int>(message.size()))) {
    return session_.fail(base::Code::damaged, to_text(address_) + " sent a message that is not a snapshot response");
  }
  version_ = response.version();
  received_bytes_ += response.blob().size();
  progress_.show(received_bytes_ / 1000000, (received_bytes_ + response.remaining_bytes()) / 1000000);
  checksum_.add(response.blob());
  if (const base::Status written = file_.write(response.blob()); !written) session_.fail(written.error().code, written.error().detail);
}

void SnapshotFetch::on_status(const rpc::Status& status) {
  if (session_.is_over()) return;
  if (std::exchange(is_catching_up_, false)) return on_caught_up(status);
  if (!has_received_ && session_.is_stale(status) && tries_ < kSnapshotTriesMax) return session_.log_in();
  if (status.code != rpc::StatusCode::ok) return session_.fail(base::Code::unavailable, to_text(address_) + ": " + to_text(status));
  if (const base::Status checked = checksum_.check(); !checked) return session_.fail(checked.error().code, checked.error().detail);
  session_.finish();
}

void SnapshotFetch::on_stall() { session_.fail(base::Code::unavailable, to_text(address_) + " has sent nothing for ten minutes"); }

}  // namespace lockstep
