// Defines read_backup() and download_backup() (sources.h).
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <utility>

#include "apps/lib/client/temporary_directory.h"
#include "apps/lib/hosting/dump/database.h"
#include "apps/lib/hosting/dump/options.h"
#include "apps/lib/hosting/dump/sources.h"
#include "apps/lib/runs/progress_line.h"
#include "core/api/maintenance.pb.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/node/parse.h"
#include "core/rpc/client.h"
#include "core/service/backup/backup.h"
#include "core/service/backup/backup_file.h"
#include "io/real/errors.h"
#include "io/real/writeback.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

// A member reads its whole store to compute the size before it sends the first byte.
constexpr std::chrono::minutes kDownloadSilence(10);

base::Result<io::real::Descriptor> open_nameless_file() {
  std::string path = lockstep::temporary_directory() + "/lockstep-dump-" + std::string(6, 'X');
  io::real::Descriptor file(::mkostemp(path.data(), O_CLOEXEC));
  if (!file.is_open() || ::unlink(path.c_str()) != 0) return base::fail(temporary_file_error(io::real::reason_text(errno)));
  return file;
}

// One attempt at one member. It fails with `unavailable` if another member may succeed. BackupFile verifies the result.
class Download final : private rpc::ClientCall {
 public:
  Download(client::ClientWorld& world, const io::Address& member, const DownloadOptions& options, const io::real::Descriptor& file)
      : world_(world), file_(file), channel_(world.world(), member, {.connect_timeout = options.dial_timeout}, nullptr) {
    rpc::CallOptions call;
    if (options.command_timeout) call.deadline = heard_at_ + *options.command_timeout;
    if (!options.token.empty()) call.metadata.emplace_back("token", options.token);
    if (options.allows_corrupt) call.metadata.emplace_back(node::kAllowCorruptMetadata, "true");
    if (options.allows_stale) call.metadata.emplace_back(node::kAllowStaleMetadata, "true");
    channel_.open_stream("/etcdserverpb.Maintenance/Snapshot", call, *this);
    channel_.send(*this, {});
    channel_.half_close(*this);
  }
  Download(const Download&) = delete;
  Download& operator=(const Download&) = delete;
  ~Download() { channel_.cancel(*this); }

  base::Status perform() {
    while (!outcome_) {
      world_.run_turn(std::chrono::seconds(1));
      if (world_.world().clock.now() - heard_at_ > kDownloadSilence) fail(base::Code::unavailable, "it has sent nothing for ten minutes");
    }
    return *outcome_;
  }

 private:
  void fail(base::Code code, std::string why) {
    if (!outcome_) outcome_ = base::fail(code, std::move(why));
  }

  void on_message(std::string_view message) override {
    heard_at_ = world_.world().clock.now();
    etcdserverpb::SnapshotResponse response;
    if (!node::parse(response, message)) return fail(base::Code::unavailable, "it sent a message that is no part of a backup");
    std::string_view blob = response.blob();
    if (received_bytes_ == 0 && !blob.starts_with(service::kBackupMagic)) {
      return fail(base::Code::invalid, "it runs etcd or lockstepd, and no service; read its keys with `etcdctl get`");
    }
    received_bytes_ += blob.size();
    progress_.show(received_bytes_ / 1'000'000, (received_bytes_ + response.remaining_bytes()) / 1'000'000);
    while (!blob.empty() && !outcome_) {
      const ssize_t count = ::write(file_.get(), blob.data(), blob.size());
      if (count >= 0) blob.remove_prefix(static_cast<std::size_t>(count));
      else if (errno != EINTR) outcome_ = base::fail(temporary_file_error(io::real::reason_text(errno)));
    }
    const int error_number = writeback_.on_write_paced(file_.get(), response.blob().size());
    if (error_number != 0 && !outcome_) outcome_ = base::fail(temporary_file_error(io::real::reason_text(error_number)));
  }

  void on_status(const rpc::Status& status) override {
    if (status.code == rpc::StatusCode::permission_denied || status.code == rpc::StatusCode::unauthenticated) {
      fail(base::Code::invalid, admin_refusal_text(status, "dump it"));
    }
    if (status.code != rpc::StatusCode::ok) fail(base::Code::unavailable, to_text(status));
    if (!outcome_) outcome_ = base::Status();
  }

  client::ClientWorld& world_;
  const io::real::Descriptor& file_;
  io::real::Writeback writeback_;
  base::Instant heard_at_ = world_.world().clock.now();
  std::uint64_t received_bytes_ = 0;
  runs::ProgressLine progress_{"downloading", "MB", true};
  std::optional<base::Status> outcome_;
  rpc::Channel channel_;
};

}  // namespace

base::Result<Origin> read_backup(base::Source& backup, const service::Schema& schema, node::RowConsumer& consumer) {
  if (!service::looks_like_backup(backup)) {
    return base::fail(base::Code::invalid,
                      "the file is not the backup of a service; `lockstep snapshot status` reads those of etcd and lockstepd");
  }
  const base::Result<service::BackupFile> file = service::BackupFile::open(backup);
  if (!file) return base::fail(file.error());
  base::Status read = schema.check_data("the data", file->summary().service, 0);
  if (read) read = file->visit(consumer);
  if (!read) return base::fail(read.error());
  Origin origin{file->summary().applied};
  if (file->summary().may_be_corrupt)
    origin.notes.emplace_back("the rows were saved during the CORRUPT alarm, and may lack acknowledged writes");
  return origin;
}

base::Result<lockstep::BackupSource> download_backup(client::Setup& cluster, const DownloadOptions& options) {
  std::string failures;
  for (const io::Address& member : cluster.members) {
    base::Result<io::real::Descriptor> file = open_nameless_file();
    if (!file) return base::fail(file.error());
    const base::Status done = Download(*cluster.world, member, options, *file).perform();
    if (done) return lockstep::BackupSource("the downloaded backup", std::move(*file));
    if (done.error().code == base::Code::io) return base::fail(done.error());
    failures.append(failures.empty() ? "" : "; ").append(to_text(member)).append(": ").append(done.error().detail);
    if (done.error().code != base::Code::unavailable) break;
  }
  return base::fail(base::Code::io, failures);
}

}  // namespace hosting::dump
