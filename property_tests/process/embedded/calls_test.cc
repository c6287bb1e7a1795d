// Calls and streams of one embedded member.
#include <algorithm>
#include <array>
#include <atomic>
#include <future>
#include <latch>
#include <thread>

#include "lockstep/client.h"
#include "lockstep/sessions.pb.h"
#include "property_tests/process/embedded/rig.h"

namespace embedded {
namespace {

using lockstep::Code;
using lockstep::Result;

TEST_CASE("a member serves calls before it is ready, and keeps their data") {
  const Rig rig;
  {
    const lockstep::Member member = rig.start();
    CHECK(value_of(member.call<Row>("Put", row("a", "1"), {.caller = "ann"}).get()).owner() == "ann");
    CHECK(value_of(member.call<Row>("Put", row("b", std::string(100'000, 'x')), {.caller = "bob"}).get()).owner() == "bob");
    CHECK(error_of(member.call<Row>("Put", row("a", "fail")).get()) == lockstep::Error{Code::aborted, "failed"});
  }
  const lockstep::Member member = rig.start();
  CHECK(text_of(member.wait_until_ready()) == "none");
  CHECK(value_of(member.call<Row>("Get", row("a")).get()).value() == "1");
  CHECK(value_of(member.call<Row>("Get", row("b"), {.is_stale = true}).get()).value().size() == 100'000);
  CHECK(value_of(member.metrics()).find("lockstep_service_table_rows{table=\"rows\"}") != std::string::npos);
  CHECK(value_of(member.members()).at(0).client_urls.empty());
}

TEST_CASE("a function of the program reads one state while the member takes writes") {
  const Rig rig;
  const lockstep::Member member = rig.start();
  value_of(member.call<Row>("Put", row("a", "old")).get());
  const auto read_around_write = [&member](const Features& features, const lockstep::Read& at) {
    const std::string before = features.rows.get("a")->value();
    const bool has_written = static_cast<bool>(member.call<Row>("Put", row("a", "new")).get());
    return std::string(at.caller) + " sees " + before + " and " + features.rows.get("a")->value() +
           (has_written ? "" : ", but cannot write");
  };
  CHECK(value_of(member.read<Features>(read_around_write, {.caller = "ann"})) == "ann sees old and old");
  CHECK(value_of(member.read<Features>([](const Features& features) { return features.rows.get("a")->value(); })) == "new");
  CHECK(value_of(member.call<Row>("Report", row("a")).get()).value() == "a=new ");

  const auto throws = [](const Features& features) { return features.rows.get("missing").value(); };
  CHECK(says(error_of(member.read<Features>(throws)), "threw an exception: "));
}

TEST_CASE("a timeout and a stop end a function that reads for ever") {
  const Rig rig;
  lockstep::Member member = rig.start();
  REQUIRE(text_of(member.wait_until_ready()) == "none");
  std::atomic<bool> has_begun = false;
  const auto endless = [&has_begun](const Features& features) {
    for (has_begun = true; !features.rows.empty();) std::this_thread::yield();
    return 0;
  };
  CHECK(error_of(member.read<Features>(endless, {.timeout = 200ms})).code == Code::deadline_exceeded);

  has_begun = false;
  std::future<Result<int>> read = std::async(std::launch::async, [&] { return member.read<Features>(endless); });
  while (!has_begun) std::this_thread::sleep_for(1ms);
  member.stop();
  CHECK(error_of(read.get()).code == Code::unavailable);
}

TEST_CASE("start() returns what is wrong") {
  Rig rig;
  const auto refusal = [&rig](const std::string& name, const std::string& value) {
    lockstep::MemberOptions options = rig.options();
    options.settings[name] = value;
    options.on_failure = [](const lockstep::Error& /*error*/) { std::abort(); };
    return error_of(lockstep::start<Features>(options));
  };
  CHECK(says(refusal("--name", "a"), "without its dashes"));
  CHECK(refusal("election-timeout", "soon").code == Code::invalid_argument);
  CHECK(says(refusal("handler-timeout", "1m"), "needs a process of its own"));
  CHECK(says(refusal("flight-recorder-bytes", "100000000"), "needs a process of its own"));
  CHECK(says(refusal("listen-client-http-urls", rig.free_url()), "requires --listen-client-urls"));
  CHECK(says(error_of(lockstep::start(rig.options(), nullptr)), "factory"));

  const lockstep::Member running = rig.start();
  CHECK(refusal("listen-peer-urls", rig.free_url()).code == Code::failed_precondition);  // the directory is locked
  CHECK(says(refusal("data-dir", rig.directory / "other"), "already in use"));
}

TEST_CASE("a wrong call fails at once") {
  const Rig rig;
  lockstep::Member member = rig.start();
  CHECK(says(error_of(member.call<Row>("Pat", Row()).get()), "has no method"));
  CHECK(says(error_of(member.call<Row>("Watch", Row()).get()), "use stream()"));
  CHECK(says(error_of(member.call<lockstep::OpenSessionResponse>("Put", Row()).get()), "returns a features.Row"));
  CHECK(says(error_of(member.call<Row>("Put", Row(), {.metadata = {{"lockstep-caller", "root"}}}).get()), "reserved prefix"));
  CHECK(says(error_of(member.call<Row>("Put", Row(), {.is_stale = true}).get()), "is a write"));
  CHECK(says(error_of(member.call<Row>("Put", row("a", std::string(3'000'000, 'x'))).get()), "--max-request-bytes"));

  const lockstep::Member moved = std::move(member);
  CHECK(
      says(error_of(member.call<Row>("Get", Row()).get()), "moved from"));  // NOLINT(bugprone-use-after-move,clang-analyzer-cplusplus.Move)
}

TEST_CASE("a waiting call ends with its event, its deadline, its cancellation or the member") {
  const Rig rig;
  lockstep::Member member = rig.start();
  std::stop_source stop;
  auto served = member.call<Row>("Take", row("a"));
  auto cancelled = member.call<Row>("Take", row("b"), {.stop = stop.get_token()});
  auto orphaned = member.call<Row>("Await", row("c"), {.timeout = lockstep::Duration::max()});
  CHECK(error_of(member.call<Row>("Await", row("d"), {.timeout = 200ms}).get()).code == Code::deadline_exceeded);

  value_of(member.call<Row>("Put", row("a", "1")).get());
  CHECK(value_of(served.get()).value() == "1");
  stop.request_stop();
  CHECK(error_of(cancelled.get()).code == Code::cancelled);
  CHECK(error_of(member.call<Row>("Put", row("e"), {.stop = stop.get_token()}).get()).code == Code::cancelled);
  CHECK(error_of(member.call<Row>("Get", row("e")).get()).code == Code::not_found);
  value_of(member.call<Row>("Put", row("b", "not taken")).get());
  CHECK(value_of(member.call<Row>("Get", row("b")).get()).value() == "not taken");

  member.stop();
  CHECK(error_of(orphaned.get()).code == Code::unavailable);
  CHECK(error_of(member.call<Row>("Get", row("b")).get()).code == Code::unavailable);
  CHECK(error_of(member.metrics()).code == Code::unavailable);
}

TEST_CASE("a full queue refuses calls until some have ended") {
  const Rig rig;
  lockstep::MemberOptions options = rig.options();
  options.open_calls_max = 2;
  options.open_bytes_max = 1000;
  const lockstep::Member member = value_of(lockstep::start<Features>(options));
  std::stop_source stop;
  auto waiting = member.call<Row>("Await", row("a"), {.stop = stop.get_token()});
  CHECK(says(error_of(member.call<Row>("Put", row("b", std::string(1000, 'x'))).get()), "open_bytes_max"));
  {
    const lockstep::Stream<Row> stream = member.stream<Row>("Feed", Row());
    const lockstep::Error full = member.call<Row>("Get", row("a"), {}, [](const Result<Row>& /*response*/) { std::abort(); }).value();
    CHECK((full.code == Code::resource_exhausted && says(full, "open_calls_max")));
  }
  stop.request_stop();
  waiting.wait();
  value_of(member.call<Row>("Put", row("b", std::string(1000, 'x'))).get());
}

TEST_CASE("a callback may wait for a call, and destroy its member") {
  const Rig rig;
  std::optional<lockstep::Member> member = rig.start();
  std::promise<std::size_t> done;
  std::promise<void> has_returned;
  const auto on_put = [&](const Result<Row>& /*response*/) {
    const std::size_t size = member->call<Row>("Get", row("a")).get()->value().size();
    has_returned.get_future().wait();
    member.reset();
    done.set_value(size);
  };
  REQUIRE(text_of(member->call<Row>("Put", row("a", std::string(100'000, 'x')), {}, on_put)) == "none");
  has_returned.set_value();
  CHECK(done.get_future().get() == 100'000);
  CHECK(text_of(rig.start().wait_until_ready()) == "none");
}

TEST_CASE("a stream has every message for a slow reader, and may outlive its member") {
  constexpr int kCount = 60;
  const Rig rig;
  std::optional<lockstep::Member> member = rig.start();
  lockstep::Stream<Row> feed = member->stream<Row>("Feed", Row());
  CHECK((!feed.next(50ms) && feed.error()->code == Code::deadline_exceeded));
  for (int i = 0; i < kCount; ++i) value_of(member->call<Row>("Put", row(std::to_string(i), std::string(100'000, 'x'), "ann")).get());
  for (int i = 0; i < kCount; ++i) CHECK(feed.next(kLongTime).value().key() == std::to_string(i));

  member.reset();
  CHECK((!feed.next() && feed.error()->code == Code::unavailable));
}

TEST_CASE("unread streams share their memory, and each still gets every message") {
  constexpr int kCount = 12;
  const Rig rig;
  lockstep::MemberOptions options = rig.options();
  options.settings["memory-limit"] = "384MiB";
  const lockstep::Member member = value_of(lockstep::start<Features>(options));
  for (int i = 0; i < kCount; ++i) value_of(member.call<Row>("Put", row(std::to_string(i), std::string(100'000, 'x'), "ann")).get());

  // Together they want more than their quarter of the limit.
  std::vector<lockstep::Stream<Row>> feeds;
  feeds.reserve(400);
  for (int i = 0; i < 400; ++i) feeds.push_back(member.stream<Row>("Feed", Row()));
  for (int i = 0; i < kCount; ++i) {
    for (lockstep::Stream<Row>& feed : feeds) REQUIRE(feed.next(kLongTime).value().key() == std::to_string(i));
  }
}

TEST_CASE("stop() does not wait until a slow callback has had each message") {
  constexpr int kCount = 200;
  const Rig rig;
  std::atomic<int> seen_count = 0;
  Events<std::string> events;
  lockstep::Member member = rig.start();
  for (int i = 0; i < kCount; ++i) value_of(member.call<Row>("Put", row(std::to_string(i), "", "ann")).get());
  const auto on_message = [&](const Result<Row>& /*message*/) {
    if (++seen_count == 2) events.add("began");
    std::this_thread::sleep_for(200ms);
  };
  const auto on_end = [&events](const std::optional<lockstep::Error>& error) { events.add(text_of(error)); };
  REQUIRE(text_of(member.stream<Row>("Feed", row("", "", "ann"), {}, on_message, on_end)) == "none");
  events.wait_for(1);
  member.stop();
  events.wait_for(2);
  CHECK(seen_count < kCount);
}

TEST_CASE("a stream with callbacks ends once") {
  const Rig rig;
  Events<std::string> events;
  lockstep::Member member = rig.start();
  const auto open = [&](const std::string& method, lockstep::CallOptions options) {
    const auto on_message = [&events](const Result<Row>& message) { events.add(message->key()); };
    const auto on_end = [&events](const std::optional<lockstep::Error>& error) { events.add(text_of(error)); };
    REQUIRE(text_of(member.stream<Row>(method, row("", "", "ann"), std::move(options), on_message, on_end)) == "none");
  };
  value_of(member.call<Row>("Put", row("a", "", "ann")).get());
  open("Owned", {});
  events.wait_for(2);

  std::stop_source stop;
  open("Feed", {.stop = stop.get_token()});
  events.wait_for(3);
  stop.request_stop();
  events.wait_for(4);
  open("Watch", {.timeout = 100ms});
  events.wait_for(5);
  open("Watch", {});
  member.stop();
  CHECK(events.all() == std::vector<std::string>{"a", "none", "a", "lockstep: the program has cancelled the call",
                                                 "lockstep: the deadline passed", "lockstep: this member has stopped"});
}

TEST_CASE("calls pass the authenticator, but the program administers without credentials") {
  Rig rig;
  lockstep::MemberOptions options = rig.options();
  const std::string url = options.settings["listen-client-urls"] = rig.free_url();
  const lockstep::Member member = value_of(lockstep::start(options, [] {
    auto service = std::make_unique<Features>();
    service->authenticate_with([](const lockstep::Metadata& metadata) -> Result<std::string> {
      if (const auto user = metadata.get("x-user")) return std::string(*user);
      if (!metadata.certificate_name.empty()) return std::string(metadata.certificate_name);
      return lockstep::Error{Code::unauthenticated, "no user"};
    });
    return service;
  }));
  CHECK(error_of(member.call<Row>("Put", Row()).get()).code == Code::unauthenticated);
  for (const std::string user : {"ann", "bob", "ann"}) {
    CHECK(value_of(member.call<Row>("Put", row(user), {.metadata = {{"x-user", user}}}).get()).owner() == user);
  }

  // The client port works as a daemon's does.
  lockstep::Client client("features.Rows", {.endpoints = {url}, .timeout = kLongTime, .metadata = {{"x-user", "eve"}}});
  CHECK(value_of(client.call<Row>("Get", row("bob"))).key() == "bob");
  CHECK(value_of(member.members()).at(0).client_urls == std::vector{url});

  const std::filesystem::path backup = rig.directory / "backup";
  CHECK(text_of(member.save_backup(backup)) == "none");
  CHECK(std::filesystem::file_size(backup) > 0);
  CHECK(says(member.save_backup(rig.directory / "missing/backup").value(), "cannot save the backup"));
  CHECK(says(member.save_backup(rig.directory / "m0/wal/backup").value(), "a directory of the member"));
}

TEST_CASE("stop() waits for a delivery function") {
  const Rig rig;
  std::promise<void> entered;
  std::promise<void> released;
  std::atomic<bool> has_returned = false;
  const auto deliver = [&](const Row& /*row*/, const lockstep::Delivery& /*delivery*/) -> Result<std::string> {
    entered.set_value();
    released.get_future().wait();
    has_returned = true;
    return std::string();
  };
  lockstep::MemberOptions options = rig.options();
  options.log = [&released](lockstep::LogLevel /*level*/, std::string_view line) {
    if (line.find("event loop turn durations") != std::string_view::npos) released.set_value();  // the loop has ended
  };
  lockstep::Member member = value_of(lockstep::start(options, [&] { return std::make_unique<Features>(2, deliver); }));
  value_of(member.call<Row>("Send", row("a")).get());
  entered.get_future().wait();
  member.stop();
  CHECK(has_returned);
}

TEST_CASE("a stuck handler is logged, and calls still end in time") {
  struct Stuck : Features {
    Stuck(Events<bool>& entered, const std::shared_future<void>& released) {
      gauge("stuck", "A test.", [&entered, released] {
        entered.add(true);
        released.wait();
        return 0;
      });
    }
  };
  const Rig rig;
  Events<bool> entered;
  Events<std::string> lines;
  std::promise<void> release;
  lockstep::MemberOptions options = rig.options();
  options.log = [&lines](lockstep::LogLevel /*level*/, std::string_view line) { lines.add(std::string(line)); };
  const auto make = [&entered, released = release.get_future().share()] { return std::make_unique<Stuck>(entered, released); };
  const lockstep::Member member = value_of(lockstep::start(options, make));
  REQUIRE(text_of(member.wait_until_ready()) == "none");
  auto metrics = std::async(std::launch::async, [&member] { return member.metrics(); });
  entered.wait_for(1);

  std::stop_source stop;
  auto cancelled = member.call<Row>("Put", row("a"), {.stop = stop.get_token()});
  stop.request_stop();
  CHECK(error_of(cancelled.get()).code == Code::cancelled);
  CHECK(says(error_of(member.call<Row>("Put", row("a"), {.timeout = 1ms}).get()), "holds up"));
  lockstep::Stream<Row> stream = member.stream<Row>("Watch", Row(), {.timeout = 1ms});
  CHECK_FALSE(stream.next());
  lines.wait_for_last([](const std::string& line) { return line.find("a handler has run for 5 seconds") != std::string::npos; });

  release.set_value();
  value_of(metrics.get());
  error_of(member.call<Row>("Get", row("a")).get());
}

TEST_CASE("a member without a quorum has metrics") {
  const Rig rig(2);
  {
    const std::array<lockstep::Member, 2> founders = {rig.start(0), rig.start(1)};
    found(founders[0]);
    value_of(founders[0].call<Row>("Put", row("a")).get());
  }
  const lockstep::Member member = rig.start();
  Result<std::string> metrics = member.metrics();
  while (!metrics) metrics = member.metrics();
  CHECK(metrics->find("has_leader 0\n") != std::string::npos);
}

TEST_CASE("a member without a quorum saves a backup only if it may be stale") {
  const Rig rig(2);
  std::array<lockstep::Member, 2> members = {rig.start(0), rig.start(1)};
  found(members[0]);
  value_of(members[0].call<Row>("Put", row("a")).get());
  members[1].stop();
  const std::string backup = rig.directory / "backup";
  CHECK(says(members[0].save_backup(backup, {.timeout = 1s}).value(), "CallOptions::is_stale"));
  CHECK(text_of(members[0].save_backup(backup, {.is_stale = true})) == "none");
}

TEST_CASE("the log and a delivery function may ask their member to stop") {
  const Rig rig;
  std::atomic<lockstep::Member*> pointer = nullptr;
  Events<bool> asked;
  const auto ask = [&] {
    pointer.load()->stop();
    asked.add(true);
  };
  const auto deliver = [&ask](const Row& /*row*/, const lockstep::Delivery& /*delivery*/) -> Result<std::string> {
    ask();
    return std::string();
  };
  lockstep::MemberOptions options = rig.options();
  options.log = [&ask](lockstep::LogLevel /*level*/, std::string_view line) {
    if (line.find("event loop turn durations") != std::string_view::npos) ask();
  };
  lockstep::Member member = value_of(lockstep::start(options, [&] { return std::make_unique<Features>(2, deliver); }));
  pointer = &member;
  member.call<Row>("Send", row("a")).wait();
  asked.wait_for(2);
  CHECK(error_of(member.call<Row>("Get", row("a")).get()).code == Code::unavailable);
}

TEST_CASE("callbacks may stop each other's members, and none runs inside another") {
  const std::array<Rig, 2> rigs;
  std::vector<lockstep::Member> members;
  std::latch both(2);
  Events<std::string> events;
  for (const Rig& rig : rigs) {
    lockstep::MemberOptions options = rig.options();
    if (members.empty()) options.on_leadership = [&events](const auto& now) { events.add(now.is_leader ? "leads" : "has stopped"); };
    members.push_back(value_of(lockstep::start<Features>(options)));
  }
  for (const lockstep::Member& member : members) {
    const auto stop_all = [&, is_first = &member == members.data()](const Result<Row>& /*response*/) {
      both.arrive_and_wait();
      for (lockstep::Member& one : members) one.stop();
      if (is_first) events.add("returns");
    };
    REQUIRE(text_of(member.call<Row>("Put", row("a"), {}, stop_all)) == "none");
  }
  CHECK(events.wait_for(3) == std::vector<std::string>{"leads", "returns", "has stopped"});
  for (lockstep::Member& member : members) member.stop();
}

TEST_CASE("the callback thread destroys the callbacks of a stream") {
  constexpr std::size_t kCount = 200;
  const Rig rig;
  Events<std::thread::id> threads;
  const lockstep::Member member = rig.start();
  for (std::size_t i = 0; i < kCount; ++i) {
    std::shared_ptr<void> capture(nullptr, [&threads](void* /*pointer*/) { threads.add(std::this_thread::get_id()); });
    std::function<void(std::optional<lockstep::Error>)> on_end = [capture = std::move(capture)](const auto& /*error*/) {};
    const auto on_message = [](const Result<Row>& /*message*/) {};
    REQUIRE(text_of(member.stream<Row>("Owned", Row(), {}, on_message, std::move(on_end))) == "none");
    threads.wait_for(i + 1);
  }
  const std::vector<std::thread::id> all = threads.all();
  CHECK(std::count(all.begin(), all.end(), all.front()) == kCount);
  CHECK(says(member.call<Row>("Get", Row(), {}, nullptr).value(), "must not be empty"));
}

TEST_CASE("a handler cannot call a member") {
  struct Calling : Features {
    explicit Calling(const std::atomic<const lockstep::Member*>& member) {
      gauge("code_of_a_call", "A test.", [&member] { return static_cast<int>(member.load()->call<Row>("Get", Row()).get().error().code); });
    }
  };
  const Rig rig;
  std::atomic<const lockstep::Member*> pointer = nullptr;
  const lockstep::Member member = value_of(lockstep::start(rig.options(), [&pointer] { return std::make_unique<Calling>(pointer); }));
  pointer = &member;
  REQUIRE(text_of(member.wait_until_ready()) == "none");
  CHECK(value_of(member.metrics()).find("\ncode_of_a_call 9\n") != std::string::npos);
}

}  // namespace
}  // namespace embedded
