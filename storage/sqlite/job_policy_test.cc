#include "storage/sqlite/job_policy.h"

#include <doctest/doctest.h>

#include <functional>
#include <string_view>
#include <vector>

#include "storage/sqlite/page.h"

namespace sqlite::inline lockstep_internal {
namespace {

// An idle store on a large disk, whose entries up to 10 are durable.
struct PolicyInput {
  PolicyInput() {
    facts.durable.applied = base::LogIndex(10);
    facts.stored = base::LogIndex(10);
  }
  JobPolicy policy() const { return {options, facts, load}; }
  void fill_wal(std::uint64_t bytes) { facts.sizes.wal_frames = bytes / kWalFrameBytes + 1; }
  void let_log_wait() {
    facts.stored = base::LogIndex(20);
    facts.wanted_durable = base::LogIndex(20);
    facts.checkpoint_due = CheckpointDue::to_sync;
  }

  BackendOptions options;
  WriterFacts facts{options};
  JobPolicy::Load load;
  JobPolicy::Chores chores;
};

struct PolicyCase {
  std::string_view name;
  std::function<void(PolicyInput&)> change;
  NextJob expected;
};

void check_choices(std::size_t sealed_count, const std::vector<PolicyCase>& cases) {
  for (const PolicyCase& one : cases) {
    CAPTURE(one.name);
    PolicyInput input;
    input.load.sealed_count = sealed_count;
    one.change(input);
    CHECK_EQ(input.policy().next(input.chores), one.expected);
  }
}

}  // namespace

TEST_CASE("a sealed batch is written next, unless a chore or a checkpoint must come first") {
  const auto half_full = [](PolicyInput& in) { in.fill_wal(in.options.wal_bytes_max / 2); };
  const auto and_also = [](const auto& first, const auto& second) {
    return [first, second](PolicyInput& in) {
      first(in);
      second(in);
    };
  };
  const auto log_waits = [](PolicyInput& in) { in.let_log_wait(); };
  const auto is_incomplete = [](PolicyInput& in) { in.facts.wal_copy = WalCopy::incomplete; };
  const auto can_clean = [](PolicyInput& in) { in.chores.can_clean = true; };
  const auto has_sources = [](PolicyInput& in) { in.load.has_sources = true; };
  const std::vector<PolicyCase> cases = {
      {"nothing else", [](PolicyInput& /*in*/) {}, NextJob::batch},
      {"a checkpoint is merely due", [](PolicyInput& in) { in.facts.checkpoint_due = CheckpointDue::to_sync; }, NextJob::batch},
      {"batches are withheld", [](PolicyInput& in) { in.facts.withholds_batches = true; }, NextJob::none},
      {"both chores", [](PolicyInput& in) { in.chores = {true, true}; }, NextJob::scrub},
      {"garbage", can_clean, NextJob::clean},
      {"garbage that a snapshot keeps", and_also(can_clean, has_sources), NextJob::batch},
      {"garbage and a half full -wal", and_also(can_clean, half_full), NextJob::checkpoint},
      {"the log waits", log_waits, NextJob::checkpoint},
      {"the log waits on a full disk", and_also(log_waits, [](PolicyInput& in) { in.facts.lacks_space = true; }), NextJob::batch},
      {"a half full -wal", half_full, NextJob::checkpoint},
      {"a half full -wal that a snapshot keeps", and_also(half_full, has_sources), NextJob::batch},
      {"a half full -wal that a read has kept", and_also(half_full, is_incomplete), NextJob::batch},
      {"a full -wal that a read has kept", and_also(is_incomplete, [](PolicyInput& in) { in.fill_wal(in.options.wal_bytes_max); }),
       NextJob::checkpoint},
      {"no space at the end of -wal", [](PolicyInput& in) { in.facts.must_restart_wal = true; }, NextJob::restart_wal},
  };
  check_choices(1, cases);
}

TEST_CASE("a due checkpoint waits for snapshots, unless it makes further entries durable") {
  const auto behind_snapshot = [](PolicyInput& in) {
    in.facts.checkpoint_due = CheckpointDue::to_sync;
    in.facts.waits_for_sources = true;
    in.load.has_sources = true;
  };
  const auto with_new_entries = [&behind_snapshot](PolicyInput& in) {
    behind_snapshot(in);
    in.let_log_wait();
  };
  const std::vector<PolicyCase> cases = {
      {"none is due", [](PolicyInput& /*in*/) {}, NextJob::none},
      {"one is due", [](PolicyInput& in) { in.facts.checkpoint_due = CheckpointDue::to_copy; }, NextJob::checkpoint},
      {"a snapshot is read", behind_snapshot, NextJob::none},
      {"a snapshot is read, and there are new entries", with_new_entries, NextJob::checkpoint},
  };
  check_choices(0, cases);
}

TEST_CASE("a checkpoint returns free pages, unless new rows will soon fill them or a snapshot keeps them") {
  PolicyInput input;
  const base::Instant now(std::chrono::seconds(5));
  input.facts.sizes.pages = 10 * input.options.vacuum_pages;
  input.facts.sizes.free_pages = input.options.vacuum_pages;
  CHECK_EQ(input.policy().plan_checkpoint(now).vacuum_pages, 0);
  input.facts.sizes.free_pages = 2 * input.options.vacuum_pages;
  CHECK_EQ(input.policy().plan_checkpoint(now).vacuum_pages, input.options.vacuum_pages);

  SUBCASE("new rows") {
    input.facts.written_bytes = input.options.vacuum_pages * kPageBytes;
    CHECK(input.policy().plan_checkpoint(now).awaits_reuse);
  }
  SUBCASE("a snapshot") { input.load.has_sources = true; }
  CHECK_EQ(input.policy().plan_checkpoint(now).vacuum_pages, 0);
}

}  // namespace sqlite
