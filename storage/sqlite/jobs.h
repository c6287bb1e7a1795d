// storage/sqlite/jobs.h: what the store worker does. A job is filled in by the loop, run off it, and read by
// the loop afterwards; it owns the writer meanwhile.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/base/ids.h"
#include "core/base/marks.h"
#include "core/base/result.h"
#include "io/workers.h"
#include "storage/sqlite/backend.h"
#include "storage/sqlite/reader.h"
#include "storage/sqlite/shm.h"
#include "storage/sqlite/tail.h"
#include "storage/sqlite/vfs.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

// Hears of the end of each job, on the loop.
class JobListener {
 public:
  virtual void on_opened() = 0;
  virtual void on_batch_written() = 0;
  virtual void on_cleaned() = 0;
  virtual void on_checkpointed() = 0;

 protected:
  ~JobListener() = default;
};

class OpenJob final : public io::Job {
 public:
  struct Request {
    io::Disk& disk;
    io::Random& random;
    const BackendOptions& options;
    base::StoreMark mark;
    base::LogIndex first_kept;
    RowVisitor& visitor;
  };
  explicit OpenJob(JobListener& listener) : listener_(listener) {}
  void prepare(const Request& request) { request_.emplace(request); }
  void run() override { status_ = open(); }
  void finished() override { listener_.on_opened(); }
  void visit_results(io::ResultVisitor& visitor) override;

  // Valid when status() is good; the connections go before the store.
  const base::Status& status() const { return status_; }
  const base::Marks& marks() const { return marks_; }
  const std::optional<Space>& space() const { return space_; }
  std::unique_ptr<Store> take_store() { return std::move(store_); }
  std::unique_ptr<Writer> take_writer() { return std::move(writer_); }
  std::unique_ptr<Reader> take_reader() { return std::move(reader_); }

 private:
  base::Status open();
  base::Status open_connections();
  base::Status check(const Meta& meta);

  JobListener& listener_;
  std::optional<Request> request_;
  base::Status status_;
  base::Marks marks_;
  std::optional<Space> space_;
  std::unique_ptr<Store> store_;
  std::unique_ptr<Writer> writer_;
  std::unique_ptr<Reader> reader_;
};

class BatchJob final : public io::Job {
 public:
  explicit BatchJob(JobListener& listener) : listener_(listener) {}
  // `wal_bytes_max`: what `-wal` shrinks to when it begins anew.
  void prepare(Store& store, Writer& writer, const Batch& batch, std::uint64_t wal_bytes_max, const Pace& pace);
  void run() override;
  void finished() override { listener_.on_batch_written(); }
  void visit_results(io::ResultVisitor& visitor) override;
  const base::Status& status() const { return status_; }
  const std::optional<Space>& space() const { return space_; }  // behind it
  base::Duration rested() const { return rested_; }

 private:
  JobListener& listener_;
  Store* store_ = nullptr;
  Writer* writer_ = nullptr;
  const Batch* batch_ = nullptr;
  std::uint64_t wal_bytes_max_ = 0;
  Pace pace_;
  base::Duration rested_{};
  base::Status status_;
  std::optional<Space> space_;
};

// Moves some values out of a volume, or without one repacks some pages.
class CleanJob final : public io::Job {
 public:
  explicit CleanJob(JobListener& listener) : listener_(listener) {}
  void prepare(Store& store, Writer& writer, std::optional<std::uint64_t> volume, std::uint64_t bytes);
  bool is_of_volume() const { return volume_.has_value(); }
  void run() override;
  void finished() override { listener_.on_cleaned(); }
  void visit_results(io::ResultVisitor& visitor) override;
  const base::Status& status() const { return status_; }
  const std::optional<Space>& space() const { return space_; }  // after it

 private:
  JobListener& listener_;
  Store* store_ = nullptr;
  Writer* writer_ = nullptr;
  std::optional<std::uint64_t> volume_;
  std::uint64_t bytes_ = 0;
  base::Status status_;
  std::optional<Space> space_;
};

class CheckpointJob final : public io::Job {
 public:
  explicit CheckpointJob(JobListener& listener) : listener_(listener) {}
  // `wal_bytes_max`: a `-wal` that is larger, and of no use any more, goes. It would become smaller with the next batch alone, which may
  // wait for its room.
  void prepare(Store& store, Writer& writer, std::uint64_t vacuum_pages, std::uint64_t wal_bytes_max, const Pace& pace);
  void run() override;
  void finished() override { listener_.on_checkpointed(); }
  void visit_results(io::ResultVisitor& visitor) override;
  // Everything committed so far is durable. True: in the database file; false: some of it in `-wal`, which a reader keeps from being copied.
  const base::Result<bool>& covered() const { return covered_; }
  // The database file found no room to grow.
  const std::optional<base::Error>& shortage() const { return shortage_; }
  const std::optional<Space>& space() const { return space_; }  // behind it
  base::Duration rested() const { return rested_; }

 private:
  void checkpoint();
  bool has_room_to_grow() const;

  JobListener& listener_;
  Store* store_ = nullptr;
  Writer* writer_ = nullptr;
  std::uint64_t vacuum_pages_ = 0;
  std::uint64_t wal_bytes_max_ = 0;
  Pace pace_;
  base::Duration rested_{};
  base::Result<bool> covered_ = false;
  std::optional<base::Error> shortage_;
  std::optional<Space> space_;
};

}  // namespace sqlite
