// A snapshot of the rows, read in jobs while the store keeps changing.
#include <doctest/doctest.h>

#include <chrono>
#include <string>
#include <utility>

#include "storage/sqlite/test_member.h"

namespace sqlite {

using namespace std::chrono_literals;
using testing::Model;
using testing::RowKey;
using testing::TestDone;
using testing::TestMember;

namespace {

// Reads a few rows in each job, all buckets, with or without values.
class FewRows final : public RowWork {
 public:
  explicit FewRows(std::uint64_t at_once) : at_once_(at_once) {}

  base::Status run(Rows& rows) override {
    for (std::uint64_t i = 0; i < at_once_ && bucket_ < kBucketCount; ++i) {
      const auto bucket = static_cast<Bucket>(bucket_);
      if (!std::exchange(has_begun_, true)) {
        if (base::Status begun = rows.begin(bucket); !begun) return begun;
      }
      const base::Result<std::optional<RowView>> row = rows.next();
      if (!row) return base::fail(row.error());
      if (*row) {
        found[RowKey{bucket, (*row)->id}] = Row{bucket, (*row)->id, (*row)->main, (*row)->sub, std::string((*row)->value)};
      } else {
        ++bucket_;
        has_begun_ = false;
      }
    }
    return {};
  }
  void finished(const base::Status& done) override { status = done; }

  // Runs the next job to its end.
  base::Status perform(TestMember& member, RowSnapshot& snapshot) {
    status.reset();
    if (base::Status begun = snapshot.submit(*this); !begun) return begun;
    member.sim().run_until([&] { return status.has_value(); }, 1h);
    REQUIRE(status.has_value());
    return *status;
  }
  bool is_done() const { return bucket_ == kBucketCount; }

  Model::Rows found;
  std::optional<base::Status> status;

 private:
  const std::uint64_t at_once_;
  int bucket_ = 0;
  bool has_begun_ = false;
};

void put_some(TestMember& member, std::uint64_t from, std::uint64_t count, std::size_t bytes = 100) {
  for (std::uint64_t id = from; id < from + count; ++id) member.put(id, std::string(bytes, static_cast<char>('a' + id % 26)));
}

BackendOptions small_wal() {
  BackendOptions options;
  options.wal_bytes_max = 256U << 10U;
  options.snapshot_wal_bytes = 512U << 10U;
  options.snapshot_wal_bytes_max = 1U << 20U;
  return options;
}

}  // namespace

TEST_CASE("rows are those of the instant at which they were taken, whatever is written meanwhile") {
  io::sim::Simulation sim(1);
  TestMember member(sim, {});
  REQUIRE(member.open());
  put_some(member, 1, 300);
  member.put(1, "a lease", Bucket::lease);
  REQUIRE(member.run_until_durable());
  const Model::Rows expected = member.rows();
  auto snapshot = member.backend().take_rows(1);
  REQUIRE(snapshot.has_value());
  CHECK((*snapshot)->applied().index == base::LogIndex(301));
  FewRows reading(50);
  for (std::uint64_t next = 301; !reading.is_done(); next += 20) {
    put_some(member, next, 20);
    member.put(1, "another lease", Bucket::lease);
    REQUIRE(reading.perform(member, **snapshot).has_value());
  }
  CHECK(testing::same_rows(reading.found, expected));
  snapshot->reset();
  CHECK(member.run_until_durable());
  member.close();
}

TEST_CASE("sizes are those of the values") {
  struct Sizes final : RowWork {
    base::Status run(Rows& rows) override {
      REQUIRE(rows.begin_sizes(Bucket::key).has_value());
      for (base::Result<std::optional<RowSize>> row = rows.next_size(); *row; row = rows.next_size()) {
        CHECK((*row)->main == static_cast<std::int64_t>((*row)->id));
        sizes.push_back((*row)->value_bytes);
      }
      return {};
    }
    void finished(const base::Status&) override { is_finished = true; }
    std::vector<std::uint64_t> sizes;
    bool is_finished = false;
  };
  io::sim::Simulation sim(2);
  TestMember member(sim, {});
  REQUIRE(member.open());
  member.put(1, "");
  member.put(2, "four");
  member.put(3, std::string(100'000, 'x'));
  REQUIRE(member.run_until_durable());
  auto snapshot = member.backend().take_rows(1);
  REQUIRE(snapshot.has_value());
  Sizes sizes;
  REQUIRE((*snapshot)->submit(sizes).has_value());
  sim.run_until([&] { return sizes.is_finished; }, 1h);
  CHECK(sizes.sizes == std::vector<std::uint64_t>{0, 4, 100'000});
  snapshot->reset();
  member.close();
}

TEST_CASE("a snapshot that is read too slowly is aborted, and the store's -wal shrinks again") {
  for (const bool is_in_job : {false, true}) {
    CAPTURE(is_in_job);
    io::sim::Simulation sim(3);
    TestMember member(sim, small_wal());
    REQUIRE(member.open());
    put_some(member, 1, 100);
    REQUIRE(member.run_until_durable());
    auto snapshot = member.backend().take_rows(1);
    REQUIRE(snapshot.has_value());
    FewRows reading(1);
    if (is_in_job) REQUIRE((*snapshot)->submit(reading).has_value());
    put_some(member, 101, 400, 10'000);
    sim.run_for(5s);
    const base::Status refused = reading.perform(member, **snapshot);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().code == base::Code::overloaded);
    put_some(member, 501, 10);
    CHECK(member.run_until_durable());  // waits for a checkpoint that covers everything
    member.close();
    snapshot->reset();  // which may be later
  }
}

TEST_CASE("a store that closes waits for the job that reads it, and lets no other one begin") {
  io::sim::Simulation sim(4);
  TestMember member(sim, {});
  REQUIRE(member.open());
  put_some(member, 1, 100);
  REQUIRE(member.run_until_durable());
  auto working = member.backend().take_rows(1);
  auto idle = member.backend().take_rows(1);
  REQUIRE(working.has_value());
  REQUIRE(idle.has_value());
  FewRows reading(10);
  REQUIRE((*working)->submit(reading).has_value());
  member.close();
  REQUIRE(reading.status.has_value());
  CHECK(reading.status->has_value());
  for (const auto& snapshot : {&*working, &*idle}) {
    const base::Status refused = (*snapshot)->submit(reading);
    REQUIRE_FALSE(refused.has_value());
    CHECK(refused.error().code == base::Code::unavailable);
  }
}

TEST_CASE("a member may crash while rows are read") {
  io::sim::Simulation sim(5);
  TestMember member(sim, {});
  REQUIRE(member.open());
  put_some(member, 1, 100);
  REQUIRE(member.run_until_durable());
  auto snapshot = member.backend().take_rows(1);
  REQUIRE(snapshot.has_value());
  FewRows reading(10);
  REQUIRE((*snapshot)->submit(reading).has_value());
  member.crash(io::sim::CrashKind::process_kill, std::move(*snapshot));
  CHECK(member.open().has_value());
  member.close();
}

}  // namespace sqlite
