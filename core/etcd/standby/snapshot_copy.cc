#include "core/etcd/standby/snapshot_copy.h"

#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/etcd/standby/own_rows.h"
#include "core/etcd/standby/snapshot_file.h"
#include "io/work_list.h"

namespace etcd {

SnapshotCopy::SnapshotCopy(Session& session, Connection& source, Scope scope, Connection::OnStatus on_error, Then then)
    : session_(session),
      source_(source),
      scope_(scope),
      then_(std::move(then)),
      file_(std::make_shared<SnapshotFile>(session.context.world.disk, session.state(), session.limits())) {
  session_.context.world.observer.log(io::Level::info, "standby downloads a snapshot of its source",
                                      {{"for", std::string_view(scope == Scope::users ? "users" : "keys")}});
  download_.on_data = [this](std::string_view message) { on_chunk(message); };
  download_.on_end = [this, on_error = std::move(on_error)](const rpc::Status& status) {
    if (status.code != rpc::StatusCode::ok) return on_error(status);
    is_downloaded_ = true;
    if (!is_writing_) write_next();
  };
  source_.open(download_, "/etcdserverpb.Maintenance/Snapshot", etcdserverpb::SnapshotRequest(), true);
}

// Closing a large file takes long.
SnapshotCopy::~SnapshotCopy() {
  if (!session_.context.is_stopped) session_.context.machine.off_loop().free(std::move(file_));
}

void SnapshotCopy::on_chunk(std::string_view message) {
  etcdserverpb::SnapshotResponse response;
  if (!node::parse(response, message)) return session_.end("the source sent a malformed snapshot");
  if (downloaded_bytes_ == 0 && !session_.context.machine.backend().has_room_for(response.remaining_bytes())) {
    return session_.end("the disk of the standby's leader has no space for a snapshot of " + std::to_string(response.remaining_bytes()) +
                        " bytes");
  }
  if (response.blob().empty()) return;
  session_.context.loop.budget().pay(io::Work::kilobyte, message.size() / 1024);
  downloaded_bytes_ += response.blob().size();
  chunk_bytes_ += response.blob().size();
  chunks_.push_back(std::move(*response.mutable_blob()));
  if (chunk_bytes_ > session_.limits().buffered_bytes) source_.pause(download_, true);
  if (!is_writing_) write_next();
}

void SnapshotCopy::write_next() {
  is_writing_ = !chunks_.empty();
  if (is_writing_) {
    chunk_bytes_ = 0;
    source_.pause(download_, false);
    auto write = [file = file_, chunks = std::exchange(chunks_, {})]() -> base::Status {
      for (const std::string& chunk : chunks) {
        if (base::Status written = file->append(chunk); !written) return written;
      }
      return {};
    };
    return session_.work(std::move(write), [this] { write_next(); });
  }
  if (!is_downloaded_) return;
  session_.work([file = file_] { return file->open(); },
                [this] { session_.propose(std::move(file_->step), scope_ == Scope::users ? then_ : Then([this] { load_keys(); })); });
}

void SnapshotCopy::load_keys() {
  session_.report.set_is_loading(true);
  const Then load_rest = [this] { load_rows(INT64_MAX, [this] { publish(); }); };
  if (file_->gap_revision() == 0) return load_rest();
  load_rows(file_->gap_revision(), [this, load_rest] {
    const Rewrite remove_missing = [this](std::string_view key, const mvcc::KeyVersion& /*version*/) {
      return file_->has_key(key) ? std::nullopt : std::optional(mvcc::encode({.key = key}));
    };
    rewrite_keys(session_, kStagedRevision, file_->gap_revision(), remove_missing, load_rest);
  });
}

void SnapshotCopy::load_rows(std::int64_t last_revision, Then then) {
  const Then resume = [this, last_revision, then = std::move(then)] { file_->is_at_end ? then() : load_rows(last_revision, then); };
  session_.work([file = file_, last_revision] { return file->read_rows(last_revision); },
                [this, resume] { file_->step.rows_size() == 0 ? resume() : session_.propose(std::move(file_->step), resume); });
}

void SnapshotCopy::publish() {
  if (file_->revision < session_.state().last_main()) return session_.end("the source's snapshot is older than the standby's data");
  standby::Step step = session_.state().phase() == standby::COPYING ? session_.transition(standby::FOLLOWING) : standby::Step();
  publish_at(session_, file_->revision, step);
  step.set_compact(file_->compacted());
  session_.report.set_is_loading(false);
  session_.report.set_bump_marker(file_->bump_marker);
  session_.propose(std::move(step), then_);
}

}  // namespace etcd
