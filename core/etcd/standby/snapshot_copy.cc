#include "core/etcd/standby/snapshot_copy.h"

#include <utility>

#include "core/api/maintenance.pb.h"
#include "core/base/assert.h"
#include "core/etcd/standby/own_rows.h"
#include "core/etcd/standby/snapshot_file.h"
#include "io/work_list.h"

namespace etcd::inline lockstep_internal {

SnapshotCopy::SnapshotCopy(Session& session, Connection& source, Scope scope, OnOtherHistory on_other_history,
                           Connection::OnStatus on_error, Then then)
    : session_(session),
      source_(source),
      scope_(scope),
      on_other_history_(std::move(on_other_history)),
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

bool SnapshotCopy::is_arriving() const { return downloaded_bytes_ > 0 && session_.now() - last_chunk_at_ < std::chrono::seconds(3); }

void SnapshotCopy::on_chunk(std::string_view message) {
  last_chunk_at_ = session_.now();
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
  session_.work([file = file_] { return file->open(); }, [this] { scope_ == Scope::users ? load_users(then_) : load_keys(); });
}

void SnapshotCopy::load_keys() {
  ASSERT(is_downloaded_);
  session_.report.set_is_loading(true);
  const Then load_rest = [this] { load_rows(INT64_MAX, [this] { load_users([this] { publish(); }); }); };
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
  const Then on_rows = [this, resume] {
    const bool is_past_overlap = file_->step.rows_size() > 0 || file_->is_at_end;
    if (is_past_overlap && !file_->shared_row.empty()) {
      const std::string record = std::exchange(file_->shared_row, {});
      if (!check_shared_row(session_, *mvcc::decode(record), on_other_history_)) return;
    }
    file_->step.rows_size() == 0 ? resume() : session_.propose(std::move(file_->step), resume);
  };
  session_.work([file = file_, last_revision] { return file->read_rows(last_revision); }, on_rows);
}

void SnapshotCopy::load_users(Then then) {
  standby::Step step;
  step.set_users(std::move(file_->users));
  session_.propose(std::move(step), std::move(then));
}

void SnapshotCopy::publish() {
  ASSERT(file_->is_at_end);
  ASSERT(file_->revision >= file_->compacted());
  if (file_->revision < session_.state().last_main()) return session_.end("the source's snapshot is older than the standby's data");
  standby::Step step = session_.state().phase() == standby::COPYING ? session_.transition(standby::FOLLOWING) : standby::Step();
  publish_at(session_, file_->revision, step);
  step.set_compact(file_->compacted());
  session_.report.set_is_loading(false);
  session_.report.set_bump_marker(file_->bump_marker);
  session_.propose(std::move(step), then_);
}

}  // namespace etcd
