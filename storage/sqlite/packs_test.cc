// Appended rows: when they reach the files, and how they are stored there.
#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>

#include "core/base/hash.h"
#include "io/measure_list.h"
#include "storage/sqlite/pack_format.h"
#include "storage/sqlite/page.h"
#include "storage/sqlite/recent_packs.h"
#include "storage/sqlite/test_member.h"

namespace sqlite {
namespace {

using Values = std::map<std::uint64_t, std::string>;

class AppendingMember {
 public:
  explicit AppendingMember(const BackendOptions& options, std::uint64_t seed = 1) : sim_(seed), member_(sim_, options) {
    REQUIRE(member_.open());
  }

  Backend& backend() { return member_.backend(); }
  testing::TestMember& member() { return member_; }
  const Values& values() const { return history_.rbegin()->second; }

  // One entry, which appends `count` rows and discards those for which `is_discarded` is true.
  template <typename IsDiscarded>
  void apply(std::size_t count, std::size_t value_size, const IsDiscarded& is_discarded) {
    Values now = values();
    for (std::size_t i = 0; i < count; ++i) {
      next_id_ += 1 + next_id_ % 3;
      const std::string& value = now[next_id_] = std::to_string(next_id_) + std::string(value_size, 'v');
      if (value_size > 100) backend().append_owned(next_id_, value);
      else backend().append(next_id_, value);
    }
    for (auto row = now.begin(); row != now.end();) {
      const bool goes = is_discarded(row->first);
      if (goes) backend().discard(Bucket::key, row->first);
      row = goes ? now.erase(row) : std::next(row);
    }
    member_.model.add_entry({});
    member_.apply_next();
    history_[member_.applied()] = std::move(now);
  }
  void append(std::size_t count) {
    apply(count, 10, [](std::uint64_t /*id*/) { return false; });
  }
  // Like a put of a table's only key.
  void supersede() {
    apply(1, 10, [this](std::uint64_t id) { return id != next_id_; });
  }

  // The log's later entries are lost.
  void reopen() {
    REQUIRE(member_.open());
    history_.erase(history_.upper_bound(member_.applied()), history_.end());
    Values opened;
    for (const auto& [place, row] : member_.opened_rows) opened[place.second] = row.value;
    REQUIRE(opened == values());
  }

  void check_reads() {
    Values walked;
    const auto row_from = [this](std::uint64_t id) { return backend().read_at_or_after(Bucket::key, id).value(); };
    for (std::optional<RowView> row = row_from(0); row; row = row_from(row->id + 1)) walked[row->id] = row->value;
    REQUIRE(walked == values());
    for (std::uint64_t id = 0; id <= next_id_ + 1; ++id) {
      const auto value = values().find(id);
      REQUIRE(backend().read(Bucket::key, id).value() == (value == values().end() ? std::nullopt : std::optional(value->second)));
      if (value != values().end()) REQUIRE(backend().read_appended(id, ReadKind::lookup).value() == value->second);
    }
  }

  std::uint32_t format_version() {
    REQUIRE(member_.run_until_durable());
    return static_cast<std::uint8_t>(member_.file("store-1/db")[kFormatVersionOffset + 3]);
  }
  void run_for(base::Duration time) { sim_.run_for(time); }

 private:
  io::sim::Simulation sim_;
  testing::TestMember member_;
  std::map<std::uint64_t, Values> history_ = {{0, {}}};  // by log index
  std::uint64_t next_id_ = 0;
};

BackendOptions appending_options() {
  BackendOptions options;
  options.recent_rows = 0;
  options.neighbour_rows = 128;
  options.batch_delays_max = 8;
  return options;
}

}  // namespace

TEST_CASE("appended rows read as a map does, in memory, alone, in packs and in volumes, and after crashes") {
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    CAPTURE(seed);
    BackendOptions options = appending_options();
    options.batch_rows = 1 + seed % 4 * 10;
    options.neighbour_rows = 1 + seed % 3;
    options.pack_bytes = 120 + seed * 240;
    options.scan_cache_bytes = seed % 2 == 0 ? 2U << 10U : 128U << 10U;
    options.job_slice = std::chrono::microseconds(seed % 3 * 20);
    AppendingMember store(options, seed);
    for (std::uint64_t entry = 0; entry < 90; ++entry) {
      const std::uint64_t draw = base::mix64(seed, entry);
      store.backend().use_volumes();
      if (entry >= 10) store.backend().use_packs();
      const std::size_t value_size = draw % 9 == 0 ? 600 : draw % 40;
      store.apply(1 + draw / 64 % 12, value_size, [&](std::uint64_t id) { return base::mix64(draw, id) % (2 + draw / 8 % 20) == 0; });
      store.run_for(std::chrono::milliseconds(draw / 4096 % 60));
      if (entry % 6 == 5) store.check_reads();
      if (entry % 20 != 19) continue;
      store.member().crash(draw % 2 == 0 ? io::sim::CrashKind::power_loss : io::sim::CrashKind::process_kill);
      store.reopen();
    }
    REQUIRE_FALSE(store.member().failed);
  }
}

TEST_CASE("a store gets version 4 with its first pack, and keeps it") {
  AppendingMember store(appending_options());
  store.append(100);
  CHECK_EQ(store.format_version(), 2);
  store.backend().use_packs();
  store.append(1);
  CHECK_EQ(store.format_version(), 2);
  store.append(2);
  CHECK_EQ(store.format_version(), 4);

  store.member().close();
  store.reopen();
  store.backend().use_volumes();
  store.apply(1, 1000, [](std::uint64_t /*id*/) { return false; });
  CHECK_EQ(store.format_version(), 4);
}

TEST_CASE("packs that lose their rows give their pages back") {
  AppendingMember store(appending_options());
  store.backend().use_packs();
  store.append(30'000);
  REQUIRE(store.member().run_until_durable());
  const std::uint64_t full = store.backend().size_in_use_bytes();
  store.apply(1, 10, [](std::uint64_t id) { return base::mix64(id, 0) % 20 != 0; });
  REQUIRE(store.member().run_until_durable());
  CHECK_LT(store.backend().size_in_use_bytes(), full / 3);
}

TEST_CASE("repacking closes the gaps that deletions have left, also across crashes") {
  for (const std::size_t value_size : {10U, 400U, 1500U}) {
    CAPTURE(value_size);
    BackendOptions options = appending_options();
    options.appends_rows = true;
    options.bulk_bytes_min = 1000;
    options.batch_bytes = 64U << 10U;
    AppendingMember store(options);
    store.backend().use_packs();
    if (value_size > options.bulk_bytes_min) store.backend().use_volumes();
    store.apply(600'000 / (value_size + 40), value_size, [](std::uint64_t /*id*/) { return false; });
    REQUIRE(store.member().run_until_durable());
    const std::uint64_t full = store.backend().size_in_use_bytes();
    store.apply(1, 10, [](std::uint64_t id) { return base::mix64(id, 0) % 2 != 0; });
    REQUIRE(store.member().run_until_durable());

    for (const int milliseconds : {1, 30, 5000}) {
      store.backend().use_packs();
      store.backend().want_dense_pages(true);
      store.run_for(std::chrono::milliseconds(milliseconds));
      store.check_reads();
      if (milliseconds > 1000) CHECK_LT(store.backend().size_in_use_bytes(), full * 7 / 10);
      store.member().crash(io::sim::CrashKind::power_loss);
      store.reopen();
    }
  }
}

TEST_CASE("a batch waits for up to eight delays while its rows are superseded, and otherwise for one") {
  using std::chrono::milliseconds;
  struct Case {
    bool supersedes;
    bool is_hurried;
    std::uint64_t batches_min, batches_max;
  };
  for (const Case& one : {Case{true, false, 2, 2}, Case{false, false, 16, 20}, Case{true, true, 16, 20}}) {
    AppendingMember store(appending_options());
    for (int i = 0; i < 200; ++i) {
      one.supersedes ? store.supersede() : store.append(1);
      if (one.is_hurried) store.backend().hurry();
      store.run_for(milliseconds(10));
    }
    CHECK_GE(store.backend().stored_batch(), one.batches_min);
    CHECK_LE(store.backend().stored_batch(), one.batches_max);
    store.run_for(milliseconds(300));
    CHECK_EQ(store.backend().tail_memory_bytes(), 0);
  }
}

TEST_CASE("superseded rows count against the memory of a batch, but not against the quota") {
  BackendOptions options = appending_options();
  options.batch_bytes = 1000;
  AppendingMember store(options);
  for (int i = 0; i < 50; ++i) store.supersede();
  CHECK_EQ(store.backend().newest_batch(), 1);
  CHECK_LT(store.backend().unmaterialised_bytes(), 50);
  CHECK_GT(store.backend().tail_memory_bytes(), 1000);
  for (int i = 0; i < 70; ++i) store.supersede();
  CHECK_EQ(store.backend().newest_batch(), 2);
}

TEST_CASE("closing writes a batch that has waited for more than one delay") {
  AppendingMember store(appending_options());
  for (int i = 0; i < 30; ++i) {
    store.supersede();
    store.run_for(std::chrono::milliseconds(10));
  }
  REQUIRE_EQ(store.backend().stored_batch(), 0);
  store.member().close();
  store.reopen();
  CHECK_EQ(store.member().applied(), 30);
}

TEST_CASE("the log can be truncated while a snapshot is read, although a batch is always waiting") {
  using std::chrono::milliseconds;
  AppendingMember store(appending_options());
  store.append(10);
  REQUIRE(store.member().run_until_durable());
  const auto snapshot = store.backend().take_snapshot();
  REQUIRE(snapshot.has_value());
  store.member().node().disk_faults().write = {milliseconds(5), milliseconds(5)};
  for (int i = 0; i < 300; ++i) {
    store.append(1);
    store.backend().want_durable();  // as a replica does whose log is nearly full
    store.run_for(milliseconds(2));
  }
  CHECK_GT(store.member().mark().applied.value(), 100);
}

TEST_CASE("a job rests for at most four batch delays, which do not count as the time of its commit") {
  using std::chrono::microseconds;
  struct Times {
    base::Duration elapsed, measured;
  };
  const auto write_one_batch = [](base::Duration job_slice) {
    BackendOptions options = appending_options();
    options.job_slice = job_slice;
    options.batch_delay = microseconds(2000);
    AppendingMember store(options);
    store.append(30'000);  // without a limit, the rests would take over 20 ms
    base::Duration elapsed{};
    for (; store.backend().stored_batch() == 0; elapsed += microseconds(100)) store.run_for(microseconds(100));
    return Times{elapsed, store.member().node().world().observer.measures().of(io::Timed::store_commit).sum()};
  };
  const Times unpaced = write_one_batch({});
  const Times paced = write_one_batch(microseconds(50));
  CHECK(std::chrono::abs(paced.elapsed - unpaced.elapsed - microseconds(8000)) < microseconds(600));
  CHECK(std::chrono::abs(paced.measured - unpaced.measured) < microseconds(600));
}

TEST_CASE("a malformed pack is reported as damage") {
  std::string pack;
  append_to_pack(pack, 9, {Bucket::key, 7, 0, 0, "seven"});
  append_to_pack(pack, 9, {Bucket::key, 8, 0, 0, "eight"});
  const auto last_of = [](std::uint64_t id, const std::string& bytes) {
    return PackReader({Bucket::key, id, 0, 0, bytes}).next_at_or_after(id);
  };
  CHECK_FALSE(last_of(9, pack).value());
  CHECK(last_of(9, pack.substr(0, pack.size() - 1)).error().code == base::Code::damaged);
  CHECK(last_of(9, pack + pack).error().code == base::Code::damaged);  // the IDs fall
  CHECK(last_of(1, pack).error().code == base::Code::damaged);         // the first is negative
}

TEST_CASE("the cache of packs spares those that were found, and forgets one that loses a row") {
  RecentPacks packs;
  for (std::uint64_t id = 10; id <= 40; id += 10) {
    std::string pack;
    append_to_pack(pack, id, {Bucket::key, id - 2, 0, 0, "first"});
    append_to_pack(pack, id, {Bucket::key, id, 0, 0, "last"});
    packs.keep({Bucket::key, id, 0, 0, pack});
  }
  CHECK(packs.find(8) == "first");
  CHECK_FALSE(packs.find(15));
  packs.evict_down_to(packs.memory_bytes() - 1);
  CHECK(packs.find(10) == "last");
  CHECK_FALSE(packs.find(20));

  packs.forget(28);
  CHECK_FALSE(packs.find(30));
  CHECK(packs.find(40) == "last");
  packs.evict_down_to(0);
  CHECK_EQ(packs.memory_bytes(), 0);
}

}  // namespace sqlite
