// What threads touch together, under several threads. Meant for -Db_sanitize=thread; runs everywhere.
//
// SQLite itself is not instrumented, so the first two cases play its part by hand: data behind a lock of the
// shared index, and data published by a barrier. The third runs the real thing on a disk in memory.
#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "core/base/assert.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/reader.h"
#include "storage/sqlite/row_reader.h"
#include "storage/sqlite/snapshot_reader.h"
#include "storage/sqlite/vfs.h"
#include "storage/sqlite/writer.h"

namespace sqlite {

namespace {

const BackendOptions kStressOptions;

struct NoRandom final : io::Random {
  std::uint64_t draw(std::string_view, std::initializer_list<std::uint64_t>) override { return 42; }
};

// Files in memory; enough for a store, and safe for two threads.
class MemoryDisk final : public io::Disk {
 public:
  base::Result<std::unique_ptr<io::LogFile>> open_log_file(std::string_view) override {
    return base::fail(base::Code::invalid, "no log files here");
  }
  base::Result<std::unique_ptr<io::PageFile>> open_page_file(std::string_view path, io::Open mode) override {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<Bytes>& bytes = files_[std::string(path)];
    if (bytes == nullptr && mode == io::Open::existing) {
      files_.erase(std::string(path));
      return base::fail(base::Code::not_found, std::string(path));
    }
    if (bytes == nullptr) bytes = std::make_shared<Bytes>();
    return std::make_unique<File>(bytes);
  }
  base::Status create_directory(std::string_view) override { return {}; }
  base::Status rename(std::string_view from, std::string_view to) override {
    const std::lock_guard lock(mutex_);
    auto moved = files_.extract(std::string(from));
    files_.erase(std::string(to));
    moved.key() = std::string(to);
    files_.insert(std::move(moved));
    return {};
  }
  base::Status remove(std::string_view path) override {
    const std::lock_guard lock(mutex_);
    if (files_.erase(std::string(path)) == 0) return base::fail(base::Code::not_found, std::string(path));
    return {};
  }
  base::Result<bool> exists(std::string_view path) override {
    const std::lock_guard lock(mutex_);
    return files_.count(std::string(path)) > 0;
  }
  base::Result<std::vector<std::string>> list(std::string_view) override { return std::vector<std::string>(); }
  base::Status sync_directory(std::string_view) override { return {}; }
  base::Result<std::uint64_t> free_bytes() override { return std::uint64_t{1} << 40U; }
  void rest(base::Duration) override {
    if (on_rest) return on_rest();
    std::this_thread::yield();
  }

  std::function<void()> on_rest;

 private:
  struct Bytes {
    std::mutex mutex;
    std::string bytes;
  };
  class File final : public io::PageFile {
   public:
    explicit File(std::shared_ptr<Bytes> bytes) : shared_(std::move(bytes)) {}
    base::Result<std::size_t> read(std::uint64_t offset, std::span<std::byte> into) override {
      const std::lock_guard lock(shared_->mutex);
      if (offset >= shared_->bytes.size()) return std::size_t{0};
      const std::size_t count = std::min<std::size_t>(into.size(), shared_->bytes.size() - offset);
      std::memcpy(into.data(), shared_->bytes.data() + offset, count);
      return count;
    }
    base::Status write(std::uint64_t offset, std::span<const std::byte> data) override {
      const std::lock_guard lock(shared_->mutex);
      if (shared_->bytes.size() < offset + data.size()) shared_->bytes.resize(offset + data.size());
      std::memcpy(shared_->bytes.data() + offset, data.data(), data.size());
      return {};
    }
    base::Status truncate(std::uint64_t size) override {
      const std::lock_guard lock(shared_->mutex);
      shared_->bytes.resize(size);
      return {};
    }
    base::Status sync() override { return {}; }
    base::Result<std::uint64_t> size() override {
      const std::lock_guard lock(shared_->mutex);
      return shared_->bytes.size();
    }

   private:
    std::shared_ptr<Bytes> shared_;
  };

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Bytes>> files_;
};

constexpr int kRounds = 20'000;

// Both rows and the applied index are those of one batch.
void check_is_of_one_batch(const std::string& bytes, const SnapshotHeader& header) {
  SnapshotParser parser;
  parser.feed(bytes);
  const std::string expected = std::string(6'000, 'x') + std::to_string(header.applied.index.value());
  for (int rows = 0;; ++rows) {
    const auto row = parser.next();
    REQUIRE(row.has_value());
    if (!row->has_value()) {
      REQUIRE(parser.has_ended());
      REQUIRE_EQ(rows, header.applied.index.value() == 0 ? 0 : 2);
      return;
    }
    REQUIRE((*row)->value == expected);
  }
}

}  // namespace

TEST_CASE("a lock of the shared index keeps two connections apart") {
  MemoryDisk disk;
  NoRandom random;
  Store store(disk, random, "store-1", base::StoreGeneration(1));
  const auto use = [&store] {
    IndexLocks held;
    store.join_index();
    auto* words = static_cast<std::uint64_t*>(const_cast<void*>(store.index_region(0, true)));
    for (int done = 0; done < kRounds;) {
      if (done % 3 == 0 && store.lock_index(held, 2, 2, true)) {
        ++words[0];  // two words that must agree
        ++words[1];
        store.unlock_index(held, 2, 2);
        ++done;
      } else if (done % 3 != 0 && store.lock_index(held, 3, 1, false)) {
        CHECK_EQ(words[0], words[1]);
        store.unlock_index(held, 3, 1);
        ++done;
      }
      store.set_frame(static_cast<std::uint64_t>(done % 100), static_cast<std::uint64_t>(done));
      static_cast<void>(store.frame(static_cast<std::uint64_t>(done % 77)));
    }
    return held;
  };
  IndexLocks one_held, other_held;
  std::thread other([&] { other_held = use(); });
  one_held = use();
  other.join();
  store.leave_index(one_held);
  store.leave_index(other_held);
  CHECK_FALSE(store.frame(0).has_value());  // the last one took them along
}

TEST_CASE("stores come, go and are found on two threads") {
  MemoryDisk disk;
  NoRandom random;
  const auto use = [&] {
    for (int i = 0; i < kRounds / 20; ++i) {
      Store store(disk, random, "store-1", base::StoreGeneration(1));
      CHECK_EQ(Store::find(store.name()), &store);
      CHECK_EQ(Store::find("nobody"), nullptr);
      store.fail({base::Code::io, "sync"});
      CHECK_FALSE(store.check_not_failed().has_value());
    }
  };
  std::thread other(use);
  use();
  other.join();
}

TEST_CASE("one thread writes and checkpoints while two others read, and every read is whole") {
  MemoryDisk disk;
  NoRandom random;
  Store store(disk, random, "store-1", base::StoreGeneration(1));
  std::unique_ptr<Writer> writer;
  std::unique_ptr<Reader> reader;
  {
    const Call call(store, "test", 0);
    base::Marks marks;
    REQUIRE(prepare_directory(store, true, marks));
    writer = Writer::open(store, kStressOptions).value();
    reader = Reader::open(store, 1U << 20U, ReadsIn::loop).value();
  }
  // Every batch writes the same number into both rows, far apart, so a read that mixes two batches shows.
  // A checkpoint is complete when it falls between two reads; on a busy machine the first such may be long in coming.
  constexpr std::uint64_t kBatchesMin = 2'000;
  constexpr std::uint64_t kBatchesMax = 100 * kBatchesMin;
  std::atomic<bool> finished{false};
  std::uint64_t written = 0;  // the worker's until it is joined, as is the next
  std::uint64_t complete = 0;
  std::thread worker([&] {
    while (written < kBatchesMin || (complete == 0 && written < kBatchesMax)) {
      const std::uint64_t i = ++written;
      const Call call(store, "batch", i);
      Batch batch;
      const std::string value = std::string(6'000, 'x') + std::to_string(i);
      batch.rows_delta.remove(writer->meta().rows);
      for (const Bucket bucket : {Bucket::auth, Bucket::members}) {
        batch.rows_delta.add(hash(RowView{bucket, 1, 0, 0, value}));
        batch.changes.push_back({ChangeKind::put, Row{bucket, 1, 0, 0, value}});
      }
      batch.applied = {base::Term(1), base::LogIndex(i)};
      ASSERT(writer->write(batch).has_value());
      if (i % 16 != 0) continue;
      const base::Result<bool> covered = writer->checkpoint();
      ASSERT(covered.has_value());
      if (*covered) ++complete;
    }
    finished = true;
  });
  std::uint64_t walks = 0;  // through the rows of one instant, as for a backup
  std::thread walker([&] {
    while (!finished || walks == 0) {
      const Call call(store);
      const std::unique_ptr<RowReader> rows = RowReader::open(store).value();
      std::string found[2];
      for (const Bucket bucket : {Bucket::auth, Bucket::members}) {
        ASSERT(rows->begin(bucket).has_value());
        const auto row = rows->next();
        ASSERT(row.has_value());
        if (*row) found[bucket == Bucket::auth ? 0 : 1] = (*row)->value;
      }
      ASSERT(found[0] == found[1]);
      if (found[0].size() > 6'000) ASSERT(found[0].substr(6'000) == std::to_string(rows->applied().index.value()));
      ++walks;
      yield_thread();
    }
  });
  std::uint64_t reads = 0;
  std::uint64_t snapshots = 0;
  std::unique_ptr<SnapshotReader> snapshot;  // pins a state for a while, with a reader's mark of its own
  std::string last;
  while (!finished || reads == 0) {
    if (reads % 50 == 10) {
      base::Result<std::unique_ptr<SnapshotReader>> opened = SnapshotReader::open(store, false);
      REQUIRE(opened.has_value());
      snapshot = std::move(*opened);
    } else if (reads % 50 == 30 && snapshot != nullptr) {
      std::string bytes;
      REQUIRE_FALSE(snapshot->read(1U << 20U, bytes).value());
      check_is_of_one_batch(bytes, snapshot->header());
      snapshot.reset();
      ++snapshots;
    }
    const Call call(store);
    const auto one = reader->read(Bucket::auth, 1);
    const auto other = reader->read(Bucket::members, 1);
    REQUIRE(one.has_value());
    REQUIRE(other.has_value());
    REQUIRE_EQ(one->has_value(), other->has_value());
    if (one->has_value()) {
      REQUIRE((*one)->value == (*other)->value);
      const std::string now((*one)->value.substr(6'000));
      REQUIRE(std::make_pair(last.size(), last) <= std::make_pair(now.size(), now));  // never back in time
      last = now;
      ++reads;
    }
    reader->end_turn();
  }
  worker.join();
  walker.join();
  snapshot.reset();
  CHECK_GT(complete, 0);
  CHECK_GT(snapshots, 0);
  const Call call(store);
  CHECK_EQ((*reader->read(Bucket::auth, 1))->value.substr(6'000), std::to_string(written));
  reader->end_turn();
}

TEST_CASE("a reader waits for a writer that gets no processor, for as long as that takes") {
  constexpr int kRests = 150'000;  // more than SQLite and this code together once had patience for
  MemoryDisk disk;
  NoRandom random;
  Store store(disk, random, "store-1", base::StoreGeneration(1));
  const Call call(store, "test", 0);
  base::Marks marks;
  REQUIRE(prepare_directory(store, true, marks));
  const std::unique_ptr<Writer> writer = Writer::open(store, kStressOptions).value();
  const std::unique_ptr<Reader> reader = Reader::open(store, 1U << 20U, ReadsIn::loop).value();
  Batch batch;
  batch.changes.push_back({ChangeKind::put, Row{Bucket::auth, 1, 0, 0, "value"}});
  batch.applied = {base::Term(1), base::LogIndex(1)};
  REQUIRE(writer->write(batch).has_value());

  IndexLocks held;  // all marks of readers
  store.join_index();
  REQUIRE(store.lock_index(held, 3, 5, true));
  int rests = 0;
  disk.on_rest = [&] {
    if (++rests == kRests) store.unlock_index(held, 3, 5);
  };
  const auto row = reader->read(Bucket::auth, 1);
  REQUIRE(row.has_value());
  CHECK_EQ((*row)->value, "value");
  CHECK_EQ(rests, kRests);
  reader->end_turn();
  store.leave_index(held);
}

}  // namespace sqlite
