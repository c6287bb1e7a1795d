#include "core/service/crash/running_note.h"

#include <doctest/doctest.h>

namespace service {
namespace {

CrashRecord place_in_entry(std::uint64_t index) { return {base::LogIndex(index), 77, 0, base::LogIndex(index), 1, 2}; }

// Each call is one process, which is killed at that place. Returns the records that its successor writes.
std::vector<CrashRecord> kill_at(RunningNote::Memory& memory, const CrashRecord& place, bool is_delivery = false) {
  RunningNote note(memory);
  RunningNote::leave(*note.enter(place_in_entry(1), false));
  note.enter(place, is_delivery);
  return RunningNote(memory).records();
}

TEST_CASE("the third death at one place and each further one give a record, which proves nothing") {
  RunningNote::Memory memory{};
  CHECK(kill_at(memory, place_in_entry(5)).empty());
  CHECK(kill_at(memory, place_in_entry(4)).empty());
  CHECK(kill_at(memory, place_in_entry(5)).empty());
  for (int death = 3; death <= 4; ++death) {
    const std::vector<CrashRecord> records = kill_at(memory, place_in_entry(5));
    REQUIRE(records.size() == 1);
    CHECK(records[0].entry == base::LogIndex(5));
    CHECK_FALSE(records[0].is_first_attempt());
  }
}

TEST_CASE("kills do not add up at different places, or at a place that has returned in between") {
  RunningNote::Memory memory{};
  for (std::uint64_t entry = 2; entry < 100; ++entry) {
    CHECK(kill_at(memory, place_in_entry(entry)).empty());
    CHECK(kill_at(memory, place_in_entry(1)).empty());
  }
}

TEST_CASE("a delivery is not blamed for an orderly stop, or while a handler runs on the loop") {
  const CrashRecord delivery{{}, 9, static_cast<std::uint64_t>(HandlerRole::delivery)};
  RunningNote::Memory memory{};
  for (std::uint64_t process = 1; process < 10; ++process) {
    RunningNote note(memory);
    CHECK(note.records().empty());
    note.enter(delivery, true);
    if (process % 2 == 0) note.acquit_deliveries();
    else note.enter(place_in_entry(process), false);
  }
  for (const std::size_t count : {0U, 0U, 1U}) CHECK(kill_at(memory, delivery, true).size() == count);
}

TEST_CASE("deliveries that run together are blamed only after many deaths") {
  RunningNote::Memory memory{};
  for (int deaths = 0; deaths <= 10; ++deaths) {
    RunningNote note(memory);
    CHECK(note.records().size() == (deaths < 10 ? 0 : 2));
    for (const std::uint64_t request : {7U, 9U}) note.enter({{}, request, static_cast<std::uint64_t>(HandlerRole::delivery)}, true);
  }
}

}  // namespace
}  // namespace service
