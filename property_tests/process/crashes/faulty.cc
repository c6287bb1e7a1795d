// faulty: a service whose handlers really crash, for the keys that FAULTY_BUGS lists. It is its own daemon, client and simulator.
#include <sys/resource.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

#include "apps/lib/hosting/daemon/handlers/handler_monitor.h"
#include "faulty.pb.h"
#include "io/real/log_fatal.h"
#include "lockstep/client.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"
#include "property_tests/process/crashes/bugs.h"

// The crashes are deliberate, so the framework must report them, not a sanitizer. misbehave() is exempt from UBSan for the same reason.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming): ASan looks for this name
extern "C" const char* __asan_default_options() { return "handle_segv=0"; }

namespace faulty {

// Like those of Abseil, it differs between processes.
struct SaltedHash {
  std::size_t operator()(const std::string& text) const { return std::hash<std::string>()(text + std::to_string(::getpid())); }
};

class Faulty : public lockstep::Service {
 public:
  Faulty() : Service("faulty.Rows") {
    method("Put", &Faulty::put);
    method("Get", &Faulty::get);
    method("Remind", &Faulty::remind);
    method("Send", &Faulty::send);
    method("Draw", &Faulty::draw);
    method("Watch", &Faulty::watch);
    if (has_bug("clash")) gauge("value_bytes_count", "Has the name of a histogram's series.", [] { return 42; });
    if (has_bug("expiry")) authenticate_with(accept_new_token);
  }

  static lockstep::Result<std::string> deliver(const Row& row, const lockstep::Delivery& /*delivery*/) {
    if (has_bug("refusal")) return lockstep::Error{lockstep::Code::unavailable, "HTTP status 400"};
    if (has_bug("echo")) std::fputs("delivered a request\n", stderr);
    return misbehave(row.key());
  }
  lockstep::Outbox<Row, std::string> sends{this, "sends", deliver, &Faulty::on_sent};

  bool has_no_poison() const {
    for (const auto& [key, value] : rows_) {
      if (value == "poison") return false;
    }
    return true;
  }

 private:
  static lockstep::Result<std::string> accept_new_token(const lockstep::Metadata& metadata) {
    if (metadata.bearer_token() != "new") return lockstep::Error{lockstep::Code::unauthenticated, "the token has expired"};
    return std::string("ann");
  }

  lockstep::OrWait<Row> watch(const lockstep::Read& at, const Row& request) const {
    if (!rows_.contains(request.key())) return at.wait();
    return get(request);
  }
  Row put(lockstep::Write& at, const Row& request) {
    if (has_bug("clash")) at.log(lockstep::LogLevel::info, "put a row", {{request.key(), request.value()}});
    rows_.put(request.key(), request.value() + misbehave(request.key()));
    Row response;
    response.set_value(*rows_.get(request.key()));
    return response;
  }
  // NOLINTNEXTLINE(bugprone-exception-escape): a damaged row must end the process here
  void read_under_noexcept(const std::string& key) const noexcept { static_cast<void>(rows_.get(key)); }
  Row get(const Row& request) const {
    if (has_bug("noexcept")) read_under_noexcept(request.key());
    Row response;
    response.set_value(rows_.get(request.key()).value_or("") + misbehave(request.value()));
    return response;
  }
  Row remind(lockstep::Write& at, const Row& request) {
    reminders_.set(request.key(), at.now + std::chrono::milliseconds(300));
    return {};
  }
  void on_reminder(lockstep::Write& /*at*/, const std::string& key) {
    if (has_bug("noexcept")) read_under_noexcept(key);
    if (has_bug("throw")) throw std::runtime_error("no reminders today");
    rows_.put(key, "fired" + misbehave(key));
    if (key == "hoard" && has_bug(key)) hoard();
  }
  // The process has enough memory for these rows, but not for their entry.
  void hoard() {
    for (int row = 0; row < 100; ++row) rows_.put("hoard " + std::to_string(row), std::string(1U << 20U, 'x'));
    const rlimit none{};
    ::setrlimit(RLIMIT_AS, &none);
  }
  Row send(lockstep::Write& /*at*/, const Row& request) {
    sends.add(request);
    return {};
  }
  void on_sent(lockstep::Write& /*at*/, const Row& request, const std::string& response) {
    rows_.put(request.key(), "sent" + response + misbehave(request.value()));
  }
  // It increments one of several counters, and the value is `COUNTER COUNT TIME NUMBER`.
  lockstep::Result<Row> draw(lockstep::Write& at, const Row& request) {
    const int number = std::rand();  // NOLINT(cert-msc30-c,cert-msc50-cpp,concurrency-mt-unsafe)
    std::unordered_set<std::string, SaltedHash> counters;
    for (char letter = 'a'; letter <= 'z'; ++letter) counters.emplace(1, letter);
    const std::string counter = *counters.begin();
    const std::string count = std::to_string(std::stoi(rows_.get(counter).value_or("0")) + 1);
    const std::string time = std::to_string(std::chrono::system_clock::now().time_since_epoch().count());
    Row response;
    response.set_value(counter + " " + count + " " + time + " " + std::to_string(number));
    rows_.put(counter, count);
    rows_.put(request.key(), response.value());
    if (number % 8 == 0) return lockstep::Error{lockstep::Code::aborted, "no luck"};
    if (number % 8 == 1) reminders_.set("after " + request.key(), at.now + std::chrono::milliseconds(number % 500));
    return response;
  }

  lockstep::Table<std::string, std::string> rows_{this, "rows"};
  lockstep::Timers<std::string> reminders_{this, "reminders", &Faulty::on_reminder};
  lockstep::Histogram<> value_bytes_{this, "value_bytes", "Sizes of values.", {10}};
};

struct FaultySimulation : lockstep::Simulation<Faulty> {
  FaultySimulation() {
    fake(&Faulty::sends, [](lockstep::TestContext&, const Row&, const lockstep::Delivery&) { return lockstep::Result<std::string>(""); });
    always("no row is poison", &Faulty::has_no_poison);
    action("put", 1, [](lockstep::TestClient& client) {
      Row row;
      row.set_key(client.pick({"a", "null", "loop", "random"}));
      static_cast<void>(client.call<Row>("Put", row));
    });
  }
};

// Puts each line of the standard input as a key, and reads it back through a stream whose token is replaced after it has been opened.
int run_client(std::vector<std::string> endpoints) {
  lockstep::Client client("faulty.Rows", {.endpoints = std::move(endpoints)});
  for (Row row; std::getline(std::cin, *row.mutable_key());) {
    client.set_metadata("token", "old");
    lockstep::Stream<Row> stream = client.stream<Row>("Watch", row);
    client.set_metadata("token", "new");
    const lockstep::Result<Row> put = client.call<Row>("Put", row, std::chrono::seconds(60));
    if (!put) std::cout << put.error().message << std::endl;
    else std::cout << (stream.next(std::chrono::seconds(60)) ? "ok" : stream.error()->message) << std::endl;
  }
  return 0;
}

// Stands for a handler in a committed entry of an earlier feature level, which has no crash record. It crashes when its input ends.
int run_committed_handler() {
  std::vector<std::unique_ptr<io::real::LogTarget>> targets;
  targets.push_back(std::make_unique<io::real::LogDescriptor>(STDERR_FILENO));
  const io::real::FatalLog log(std::make_shared<io::real::LogWriter>(std::move(targets)), io::real::LogFormat::json, "faulty");
  hosting::HandlerMonitor monitor(hosting::HandlerMonitor::Output::log);
  monitor.start_watchdog(std::chrono::milliseconds(100));
  const service::WatchedHandler watched(&monitor, {.kind = "write", .name = "Put", .entry = base::LogIndex(7)});
  static_cast<void>(std::getchar());
  write_to_null();
  return 0;
}

}  // namespace faulty

int main(int argc, char** argv) {
  const std::string_view mode = argc > 1 ? argv[1] : "";
  if (mode == "simulator") return faulty::FaultySimulation().run(argc - 1, argv + 1);
  if (mode == "property") return std::fputs(faulty::FaultySimulation().find_counterexample().c_str(), stdout) < 0 ? 1 : 0;
  if (mode == "client") return faulty::run_client({argv + 2, argv + argc});
  if (mode == "committed") return faulty::run_committed_handler();
  std::srand(static_cast<unsigned>(::getpid()));
  faulty::start_libraries();
  return lockstep::serve<faulty::Faulty>(argc, argv);
}
