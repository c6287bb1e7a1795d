#include "core/service/crash/running_note.h"

#include <doctest/doctest.h>

namespace service {
namespace {

using Activity = RunningNote::Activity;

// Each has a handler of its own.
CrashRecord place_of_write(std::uint64_t request) {
  return {{}, request, static_cast<std::uint64_t>(HandlerRole::write), CrashRecord::kNoPromise, 1, request};
}

// Each call is one process, which is killed at that place. Returns the records that its successor writes.
std::vector<CrashRecord> kill_at(RunningNote::Memory& memory, const CrashRecord& place, Activity activity = Activity::handler) {
  RunningNote note(memory);
  RunningNote::leave(*note.enter(place_of_write(1), Activity::handler));
  note.enter(place, activity);
  return RunningNote(memory).records();
}

TEST_CASE("the third death at one place and each further one give a record") {
  RunningNote::Memory memory{};
  CHECK(kill_at(memory, place_of_write(5)).empty());
  CHECK(kill_at(memory, place_of_write(4)).empty());
  CHECK(kill_at(memory, place_of_write(5)).empty());
  for (int death = 3; death <= 4; ++death) {
    const std::vector<CrashRecord> records = kill_at(memory, place_of_write(5));
    REQUIRE(records.size() == 1);
    CHECK(records[0] == place_of_write(5));
  }
}

TEST_CASE("the deaths of release 0.6.0 in an entry give no record") {
  RunningNote::Memory memory{};
  memory.loop[0] = {{base::LogIndex(5), 77, 0, base::LogIndex(5), 1, 2}, kDeathsToBlame, 1};
  CHECK(RunningNote(memory).records().empty());
}

TEST_CASE("kills do not add up at different places, or at a place that has returned in between") {
  RunningNote::Memory memory{};
  for (std::uint64_t entry = 2; entry < 100; ++entry) {
    CHECK(kill_at(memory, place_of_write(entry)).empty());
    CHECK(kill_at(memory, place_of_write(1)).empty());
  }
}

TEST_CASE("a delivery is not blamed for an orderly stop, or while a handler runs on the loop") {
  const CrashRecord delivery{{}, 9, static_cast<std::uint64_t>(HandlerRole::delivery)};
  RunningNote::Memory memory{};
  for (std::uint64_t process = 1; process < 10; ++process) {
    RunningNote note(memory);
    CHECK(note.records().empty());
    note.enter(delivery, Activity::delivery);
    if (process % 2 == 0) note.acquit_unfinished();
    else note.enter(place_of_write(process), Activity::handler);
  }
  for (const std::size_t count : {0U, 0U, 1U}) CHECK(kill_at(memory, delivery, Activity::delivery).size() == count);
}

TEST_CASE("deliveries that run together are blamed only after many deaths") {
  RunningNote::Memory memory{};
  for (int deaths = 0; deaths <= 10; ++deaths) {
    RunningNote note(memory);
    CHECK(note.records().size() == (deaths < 10 ? 0 : 2));
    for (const std::uint64_t request : {7U, 9U})
      note.enter({{}, request, static_cast<std::uint64_t>(HandlerRole::delivery)}, Activity::delivery);
  }
}

TEST_CASE("a delivery is blamed although others begin beside it") {
  const auto delivery = [](std::uint64_t request) { return CrashRecord{{}, request, static_cast<std::uint64_t>(HandlerRole::delivery)}; };
  RunningNote::Memory memory{};
  for (std::uint64_t deaths = 0; deaths < 3; ++deaths) {
    RunningNote note(memory);
    CHECK(note.is_suspect(delivery(7)) == (deaths > 0));
    note.enter(delivery(7), Activity::delivery);
    note.enter(delivery(100 + deaths), Activity::delivery);
  }
  CHECK(RunningNote(memory).records() == std::vector{delivery(7)});
}

TEST_CASE("deaths while an outcome is stored add up, although its handler returns each time") {
  RunningNote::Memory memory{};
  for (const std::size_t count : {0U, 0U, 1U}) CHECK(kill_at(memory, place_of_write(1), Activity::storing).size() == count);
}

TEST_CASE("a kill while the loop waits for the disk is no handler's fault") {
  RunningNote::Memory memory{};
  for (int process = 0; process < 20; ++process) {
    RunningNote note(memory);
    CHECK(note.last_death().empty());
    note.enter(place_of_write(5), Activity::handler);
    note.set_waiting_for_disk(true);
  }
}

TEST_CASE("deaths in different requests of one read handler add up only if no other death lies between them") {
  RunningNote::Memory memory{};
  for (std::uint64_t process = 0; process < 22; ++process) {
    RunningNote note(memory);
    CHECK(note.records().size() == (process < 20 ? 0 : 1));
    if (process != 9) note.enter({{}, process + 1, static_cast<std::uint64_t>(HandlerRole::method)}, Activity::handler);
  }
}

}  // namespace
}  // namespace service
