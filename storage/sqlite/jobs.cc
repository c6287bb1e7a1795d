#include "storage/sqlite/jobs.h"

#include <utility>

#include "core/base/assert.h"
#include "io/results.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/recent_rows.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/vfs.h"

namespace sqlite::inline lockstep_internal {

namespace {

// What the operator can do about a store that is not what was written.
base::Error with_advice(base::Error error) {
  if (error.code != base::Code::damaged) return error;
  error.detail +=
      "; the store is damaged and cannot be used. In a cluster, remove this member, move its data directory away and add "
      "it again; otherwise restore it from a snapshot";
  return error;
}

void visit_space(io::ResultVisitor& visitor, std::optional<Space>& space) {
  if (!visitor.visit_presence(space)) return;
  visitor.visit(space->free_bytes);
  visitor.visit(space->db_bytes);
  visitor.visit(space->wal_bytes);
}

// A transaction that found no disk space gives back what it took.
base::Status trimmed_if_full(Store& store, base::Status status) {
  if (status || status.error().code != base::Code::no_space) return status;
  const base::Status trimmed = trim_wal(store);
  return trimmed ? status : trimmed;
}

}  // namespace

void OpenJob::visit_results(io::ResultVisitor& visitor) { visit_space(visitor, space_); }

void BatchJob::visit_results(io::ResultVisitor& visitor) {
  visitor.visit(status_);
  visit_space(visitor, space_);
}

void CleanJob::visit_results(io::ResultVisitor& visitor) {
  visitor.visit(status_);
  visit_space(visitor, space_);
}

void CheckpointJob::visit_results(io::ResultVisitor& visitor) {
  visitor.visit(covered_);
  base::Status shortage = shortage_ ? base::Status(base::fail(*shortage_)) : base::Status();
  visitor.visit(shortage);
  shortage_ = shortage ? std::nullopt : std::optional(shortage.error());
  visit_space(visitor, space_);
}

base::Status OpenJob::open() {
  const Request& request = *request_;
  store_ = std::make_unique<Store>(request.disk, request.random,
                                   directory_of(request.options.directory_prefix, request.mark.generation),
                                   request.mark.generation);
  const Call call(*store_, "store/open", request.mark.applied.value());
  base::Status opened = open_connections();
  if (opened) opened = remove_other_generations(store_->disk(), request.options.directory_prefix, request.mark.generation, marks_);
  if (opened) return opened;
  reader_.reset();
  writer_.reset();
  return base::fail(with_advice(opened.error()));
}

base::Status OpenJob::open_connections() {
  const Request& request = *request_;
  const bool may_create = request.mark.applied == base::LogIndex();
  CommitOffsets commits;
  if (base::Status done = prepare_directory(*store_, may_create, marks_, &commits); !done) return done;
  base::Result<std::unique_ptr<Writer>> writer = Writer::open(*store_, request.options);
  if (!writer) return base::fail(writer.error());
  writer_ = std::move(*writer);
  if (base::Status done = check(writer_->meta()); !done) return done;
  const base::Result<base::Hash128> rows = writer_->load(request.visitor);
  if (!rows) return base::fail(rows.error());
  if (store_->replay_hook().verdict(*rows != writer_->meta().rows)) {
    return base::fail(base::Code::damaged, store_->directory() + ": the rows have checksum " + base::to_text(*rows) +
                                               ", but the stored checksum is " +
                                               base::to_text(writer_->meta().rows));
  }
  if (base::Status done = erase_lost_commits(*store_, commits); !done) return done;
  request.visitor.on_last_row_seen();
  base::Result<std::unique_ptr<Reader>> reader = Reader::open(*store_, request.options.page_cache_bytes - recent_bytes_max(request.options), ReadsIn::loop);
  if (!reader) return base::fail(reader.error());
  reader_ = std::move(*reader);
  space_ = writer_->space(*store_);
  return {};
}

base::Status OpenJob::check(const Meta& meta) {
  const Request& request = *request_;
  const std::string& directory = store_->directory();
  if (meta.generation != request.mark.generation) {
    return base::fail(base::Code::damaged,
                      directory + ": the store has the unexpected generation " + base::to_text(meta.generation));
  }
  const std::string stands = directory + ": the store is at log index " + base::to_text(meta.applied.index);
  if (meta.applied.index < request.mark.applied) {
    return base::fail(base::Code::damaged,
                      stands + ", but was durable up to " + base::to_text(request.mark.applied));
  }
  if (meta.applied.index.next() < request.first_kept) {
    return base::fail(base::Code::damaged,
                      stands + ", but the WAL begins at " + base::to_text(request.first_kept));
  }
  return {};
}

void BatchJob::prepare(Store& store, Writer& writer, const Batch& batch, std::uint64_t wal_bytes_max, const Pace& pace) {
  wal_bytes_max_ = wal_bytes_max;
  pace_ = pace;
  store_ = &store;
  writer_ = &writer;
  batch_ = &batch;
}

void BatchJob::run() {
  Call call(*store_, "store/batch", batch_->applied.index.value());
  call.set_pace(pace_);
  status_ = writer_->limit_wal(wal_bytes_max_);
  if (status_) status_ = trimmed_if_full(*store_, writer_->write(*batch_));
  rested_ = call.rested();
  space_ = writer_->space(*store_);
}

void CleanJob::prepare(Store& store, Writer& writer, std::optional<std::uint64_t> volume, std::uint64_t bytes) {
  store_ = &store;
  writer_ = &writer;
  volume_ = volume;
  bytes_ = bytes;
}

void CleanJob::run() {
  const Call call(*store_, "store/clean", volume_.value_or(0));
  status_ = trimmed_if_full(*store_, volume_ ? writer_->clean(*volume_, bytes_) : writer_->repack(bytes_));
  space_ = writer_->space(*store_);
}

void CheckpointJob::prepare(Store& store, Writer& writer, std::uint64_t vacuum_pages, std::uint64_t wal_bytes_max, const Pace& pace) {
  wal_bytes_max_ = wal_bytes_max;
  pace_ = pace;
  store_ = &store;
  writer_ = &writer;
  vacuum_pages_ = vacuum_pages;
}

void CheckpointJob::run() {
  {
    Call call(*store_, "store/checkpoint", writer_->meta().applied.index.value());
    call.set_pace(pace_);
    checkpoint();
    rested_ = call.rested();
  }
  space_ = writer_->space(*store_);
  if (!covered_ || !*covered_ || !space_ || space_->wal_bytes <= wal_bytes_max_) return;
  const Call call(*store_, "store/give-back", writer_->meta().applied.index.value());
  if (const base::Status done = writer_->give_back_wal(); !done) covered_ = base::fail(done.error());
  space_ = writer_->space(*store_);
}

// One that ends halfway has copied nothing for good, and taken the room that batches need to make some.
bool CheckpointJob::has_room_to_grow() const {
  const std::optional<Space> space = writer_->space(*store_);
  const std::uint64_t bytes = writer_->sizes().pages * kPageBytes;
  return !space || bytes <= space->db_bytes || bytes - space->db_bytes <= space->free_bytes;
}

void CheckpointJob::checkpoint() {
  // A vacuum goes through `-wal`. A full disk may have room there only for a smaller one, or for none and yet for the checkpoint.
  for (std::uint64_t pages = vacuum_pages_; pages > 0; pages /= 4) {
    const Call attempt(*store_, "store/vacuum", writer_->meta().applied.index.value());  // the error of one must not outlive it
    const base::Status done = writer_->vacuum(pages);
    if (done) break;
    if (done.error().code != base::Code::no_space) {
      covered_ = base::fail(done.error());
      return;
    }
  }
  if (has_room_to_grow()) covered_ = writer_->checkpoint();
  else covered_ = base::fail(base::Code::no_space, store_->path(kDatabaseFile) + ": not enough disk space to grow the file");
  // What cannot be copied yet can be made durable where it is: then the log in front of it goes, and that makes room.
  shortage_.reset();
  if (!covered_ && covered_.error().code == base::Code::no_space) {
    shortage_ = covered_.error();
    covered_ = false;
  }
  if (!covered_ || *covered_) return;
  if (const base::Status synced = writer_->sync_wal(); !synced) covered_ = base::fail(synced.error());
}

}  // namespace sqlite
