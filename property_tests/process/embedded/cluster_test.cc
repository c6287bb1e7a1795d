// Several embedded members in one process.
#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <thread>

#include "property_tests/process/embedded/rig.h"

namespace embedded {
namespace {

// A member, and what its program has heard.
struct Watched {
  explicit Watched(lockstep::MemberOptions options) {
    options.on_ready = [this] { readiness.add(true); };
    options.on_leadership = leaderships.adder();
    options.on_membership = memberships.adder();
    options.on_failure = failures.adder();
    options.log = [this](lockstep::LogLevel /*level*/, std::string_view line) { log.add(std::string(line)); };
    member = value_of(lockstep::start<Features>(std::move(options)));
  }

  Events<bool> readiness;
  Events<lockstep::Leadership> leaderships;
  Events<std::vector<lockstep::MemberInfo>> memberships;
  Events<lockstep::Error> failures;
  Events<std::string> log;
  std::optional<lockstep::Member> member;
};

// Membership changes are refused while a member is new or behind.
template <typename Attempt>
void repeat_until_done(const Attempt& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + kLongTime;
  for (std::optional<lockstep::Error> error = attempt(); error; error = attempt()) {
    REQUIRE_MESSAGE(std::chrono::steady_clock::now() < deadline, error->message);
    std::this_thread::sleep_for(50ms);
  }
}

void overwrite_files(const std::filesystem::path& directory) {
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory)) {
    if (!entry.is_regular_file()) continue;
    const std::size_t size = std::min<std::size_t>(entry.file_size(), 1U << 20U);
    std::fstream(entry.path(), std::ios::in | std::ios::out | std::ios::binary) << std::string(size, '?');
  }
}

TEST_CASE("the program founds its cluster once, and releases the work that a forced survivor holds") {
  const Rig rig(2);
  lockstep::MemberOptions impatient = rig.options(0);
  impatient.timeout = 3s;
  std::optional<lockstep::Member> first = value_of(lockstep::start<Features>(impatient));
  CHECK(says(first->found_cluster().value(), rig.peer_urls[1].substr(std::string_view("http://").size())));

  std::optional<lockstep::Member> second = rig.start(1);
  found(*second);
  value_of(second->call<Row>("Put", row("a", "1")).get());
  CHECK(second->found_cluster().value().code == lockstep::Code::failed_precondition);
  CHECK_FALSE(value_of(second->holds_work()));

  first.reset();
  second.reset();
  lockstep::MemberOptions forced = rig.options(1);
  forced.settings["force-new-cluster"] = "true";
  const lockstep::Member survivor = value_of(lockstep::start<Features>(forced));
  CHECK(value_of(survivor.call<Row>("Get", row("a")).get()).value() == "1");
  CHECK(value_of(survivor.holds_work()));
  CHECK(text_of(survivor.release_work()) == "none");
  CHECK_FALSE(value_of(survivor.holds_work()));
}

TEST_CASE("an upgrade waits until the program finalizes it at one member") {
  const Rig rig(3);
  std::array<std::optional<lockstep::Member>, 3> members;
  const auto deploy = [&](std::size_t member, std::uint32_t version) {
    members[member].reset();
    members[member] = value_of(lockstep::start(rig.options(member), [version] { return std::make_unique<Features>(version); }));
  };
  const auto wait_until_ready = [&members] {
    for (const std::optional<lockstep::Member>& member : members) REQUIRE(text_of(member->wait_until_ready()) == "none");
  };
  for (std::size_t member = 0; member < 3; ++member) deploy(member, 1);
  found(*members[0]);
  wait_until_ready();
  CHECK_FALSE(value_of(members[0]->upgrade_status()).awaits_finalization);

  deploy(0, 2);
  wait_until_ready();
  CHECK(value_of(members[1]->upgrade_status()).obstacle.contains("runs another build"));
  CHECK(members[0]->finalize_upgrade().value().code == lockstep::Code::failed_precondition);

  deploy(1, 2);
  deploy(2, 2);
  wait_until_ready();
  const lockstep::UpgradeInfo waiting = value_of(members[1]->upgrade_status());
  CHECK((waiting.awaits_finalization && waiting.obstacle.empty() && waiting.version == 1 && waiting.build_version == 2));
  CHECK(text_of(members[1]->finalize_upgrade()) == "none");
  const lockstep::UpgradeInfo risen = value_of(members[2]->upgrade_status());
  CHECK((!risen.awaits_finalization && risen.version == 2));
}

TEST_CASE("the program changes the membership, and hears of it and of the leader") {
  const Rig rig;
  Watched first(rig.options(0));
  const std::uint64_t first_id = first.leaderships.wait_for_last([](const auto& now) { return now.is_leader; }).leader_id;
  value_of(first.member->call<Row>("Put", row("a", "1")).get());

  const lockstep::MemberInfo added = value_of(first.member->add_member({rig.peer_urls[1]}));
  CHECK((added.is_learner && added.peer_urls == std::vector{rig.peer_urls[1]}));
  Watched second(rig.options(1));
  auto early = second.member->call<Row>("Get", row("a"));  // a learner serves it only after its promotion
  repeat_until_done([&] { return first.member->promote_member(added.id); });
  CHECK(value_of(early.get()).value() == "1");
  first.memberships.wait_for_last([](const std::vector<lockstep::MemberInfo>& members) {
    return std::ranges::any_of(members, [](const auto& one) { return one.name == "m1" && !one.is_learner; });
  });

  repeat_until_done([&] { return second.leaderships.all().back().is_leader ? std::nullopt : first.member->transfer_leadership(added.id); });
  first.leaderships.wait_for_last([&](const auto& now) { return !now.is_leader && now.leader_id == added.id; });
  repeat_until_done([&] { return second.member->remove_member(first_id); });
  CHECK(first.failures.wait_for(1).front().code == lockstep::Code::not_found);
  CHECK(first.member->wait_until_ready().value().code == lockstep::Code::not_found);

  second.leaderships.wait_for_last([](const auto& now) { return now.is_leader; });
  second.member->stop();
  CHECK_FALSE(second.leaderships.all().back().is_leader);
  CHECK(second.failures.all().empty());
  CHECK(std::ranges::any_of(second.log.all(), [](const std::string& line) { return line.ends_with("ready to serve client requests\"}"); }));
}

TEST_CASE("a member with a damaged store repairs itself in place") {
  const Rig rig(3);
  std::vector<lockstep::Member> members;
  members.reserve(3);
  for (std::size_t i = 0; i < 3; ++i) members.push_back(rig.start(i));
  found(members[0]);
  value_of(members[2].call<Row>("Put", row("a", "1")).get());
  members.pop_back();
  overwrite_files(rig.directory / "m2/store-1");

  Watched repaired(rig.options(2));
  repaired.readiness.wait_for(1);
  CHECK(value_of(repaired.member->call<Row>("Get", row("a")).get()).value() == "1");
  CHECK(std::ranges::any_of(repaired.log.all(), [](const std::string& line) { return line.find("repair") != std::string::npos; }));
  CHECK(repaired.failures.all().empty());
}

TEST_CASE("a member that cannot repair itself stops, and reports that") {
  const Rig rig;
  value_of(rig.start().call<Row>("Put", row("a", "1")).get());
  overwrite_files(rig.directory / "m0/wal");

  Watched damaged(rig.options());
  auto call = damaged.member->call<Row>("Get", row("a"));
  CHECK(damaged.failures.wait_for(1).front().code == lockstep::Code::data_loss);
  CHECK(error_of(call.get()).code == lockstep::Code::unavailable);
  CHECK(damaged.readiness.all().empty());
}

std::ptrdiff_t count_entries(const char* path) {
  return std::distance(std::filesystem::directory_iterator(path), std::filesystem::directory_iterator());
}

// Eight threads write through whichever member is there, and keep what each write has returned.
class Writers {
 public:
  explicit Writers(const Rig& rig) : rig_(rig) {
    for (std::size_t i = 0; i < members_.size(); ++i) members_[i] = std::make_shared<lockstep::Member>(rig.start(i));
    found(*members_[0]);
    for (std::size_t i = 0; i < 8; ++i) threads_.emplace_back([this, i](const std::stop_token& stop) { write(i, stop); });
  }

  // Writes are open on the member while it stops, and acknowledged by it afterwards.
  void restart(std::size_t number) {
    member(number)->stop();
    const auto started = std::make_shared<lockstep::Member>(rig_.start(number));
    {
      const std::lock_guard lock(mutex_);
      members_[number] = started;
    }
    value_of(started->call<Row>("Put", row("restarted")).get());
  }

  void check_each_write_counts_once() {
    threads_.clear();
    value_of(member(0)->call<Row>("Put", row("last", "", "writer")).get());
    std::map<std::string, int> counts;
    lockstep::Stream<Row> feed = member(1)->stream<Row>("Feed", Row());
    for (Row put = feed.next(kLongTime).value(); put.key() != "last"; put = feed.next(kLongTime).value()) ++counts[put.key()];

    CHECK(std::ranges::count_if(counts, [](const auto& count) { return count.second != 1; }) == 0);
    CHECK(std::ranges::count_if(acknowledged_, [&counts](const std::string& key) { return !counts.contains(key); }) == 0);
    CHECK(acknowledged_.size() > 8);
    CHECK(other_errors_ == std::vector<std::string>());
  }

 private:
  std::shared_ptr<lockstep::Member> member(std::size_t number) {
    const std::lock_guard lock(mutex_);
    return members_[number % members_.size()];
  }

  void write(std::size_t thread, const std::stop_token& stop) {
    for (std::size_t i = 0; !stop.stop_requested(); ++i) {
      const std::string key = std::to_string(thread) + "/" + std::to_string(i);
      const lockstep::Result<Row> result = member(thread + i)->call<Row>("Put", row(key, "", "writer")).get();
      const std::lock_guard lock(mutex_);
      if (result) acknowledged_.push_back(key);
      else if (result.error().code != lockstep::Code::unavailable) other_errors_.push_back(result.error().message);
    }
  }

  const Rig& rig_;
  std::mutex mutex_;
  std::array<std::shared_ptr<lockstep::Member>, 3> members_;
  std::vector<std::string> acknowledged_;
  std::vector<std::string> other_errors_;
  std::vector<std::jthread> threads_;
};

TEST_CASE("each write counts once while three members restart, and nothing leaks") {
  const std::size_t restarts = std::getenv("SHORT_TESTS") != nullptr ? 6 : 100;  // NOLINT(concurrency-mt-unsafe)
  const Rig rig(3);
  Rig().start().stop();  // libraries and sanitizers open files and start threads once
  const std::ptrdiff_t descriptors = count_entries("/proc/self/fd");
  const std::ptrdiff_t threads = count_entries("/proc/self/task");
  {
    Writers writers(rig);
    for (std::size_t i = 0; i < restarts; ++i) writers.restart(i % 3);
    writers.check_each_write_counts_once();
  }
  // The kernel lists a thread for a moment after it has been joined.
  repeat_until_done([&]() -> std::optional<lockstep::Error> {
    if (count_entries("/proc/self/fd") <= descriptors && count_entries("/proc/self/task") <= threads) return std::nullopt;
    return lockstep::Error{lockstep::Code::internal, "a descriptor or a thread has leaked"};
  });
}

}  // namespace
}  // namespace embedded
