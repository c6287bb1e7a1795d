#include "core/replica/amendments.h"

#include <doctest/doctest.h>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/replica/command.h"

namespace replica {
namespace {

// A command is the decimal index of the entry that it amends, or 0.
struct NumberGate final : ApplyGate {
  std::optional<base::LogIndex> amended_entry(std::string_view command) const override {
    return command == "0" ? std::nullopt : std::optional(base::LogIndex(std::stoull(std::string(command))));
  }
  base::Result<bool> admit(const Request& /*request*/) override { return true; }
};

std::vector<base::Entry> amending_entries(std::uint64_t first, const std::vector<int>& amended) {
  std::vector<base::Entry> entries;
  for (const int one : amended) {
    const base::EntryId id{base::Term(1), base::LogIndex(first + entries.size())};
    entries.push_back({id, base::EntryKind::command, std::make_shared<const std::string>(encode_command({}, std::to_string(one)))});
  }
  return entries;
}

std::uint64_t commit_in_heartbeat(const Amendments& amendments, std::uint64_t committed) {
  raft::Heartbeat heartbeat;
  heartbeat.committed = base::LogIndex(committed);
  raft::Message message = heartbeat;
  amendments.limit_commit(message);
  return std::get<raft::Heartbeat>(message).committed.value();
}

}  // namespace

TEST_CASE("no commit index separates an entry from its amendments") {
  Amendments amendments;
  // Entry 5 amends 2, entry 7 amends 4, and entry 10 amends 9.
  amendments.add(amending_entries(1, {0, 0, 0, 0, 2, 0, 4, 0, 0, 9}), NumberGate());
  const std::vector<std::uint64_t> expected = {0, 1, 1, 1, 1, 1, 1, 7, 8, 8, 10};
  for (std::uint64_t committed = 0; committed <= 10; ++committed) CHECK_EQ(commit_in_heartbeat(amendments, committed), expected[committed]);
}

TEST_CASE("an append that ends before an amendment does not commit the amended entry") {
  Amendments amendments;
  amendments.add(amending_entries(1, {0, 0, 0, 2}), NumberGate());
  const auto commit_in_append = [&](const std::vector<int>& entries) {
    raft::Message message = raft::Append{base::Term(1), {}, amending_entries(1, entries), base::LogIndex(9)};
    amendments.limit_commit(message);
    return std::get<raft::Append>(message).committed.value();
  };
  CHECK_EQ(commit_in_append({0}), 9);
  CHECK_EQ(commit_in_append({0, 0, 0}), 1);
  CHECK_EQ(commit_in_append({0, 0, 0, 2}), 9);
}

TEST_CASE("an amendment goes with its entry, and none names itself or a later entry") {
  Amendments amendments;
  amendments.add(amending_entries(1, {0, 1, 1, 4, 9}), NumberGate());
  CHECK_EQ(amendments.of(base::LogIndex(1)).size(), 2);
  CHECK_EQ(commit_in_heartbeat(amendments, 4), 4);
  amendments.add(amending_entries(3, {0}), NumberGate());
  CHECK(amendments.of(base::LogIndex(1)) == std::vector{base::LogIndex(2)});
}

}  // namespace replica
