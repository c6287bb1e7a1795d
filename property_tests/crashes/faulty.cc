// faulty: a service whose handlers really crash, for the keys that FAULTY_BUGS lists. It is its own daemon, simulator and property test.
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <memory>
#include <new>
#include <string>
#include <string_view>

#include "faulty.pb.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"

// The crashes are deliberate, so the framework must report them, not a sanitizer. misbehave() is exempt from UBSan for the same reason.
// NOLINTNEXTLINE(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp,readability-identifier-naming): ASan looks for this name
extern "C" const char* __asan_default_options() { return "handle_segv=0"; }

namespace faulty {

const char* const kBugs = std::getenv("FAULTY_BUGS");  // NOLINT(concurrency-mt-unsafe)

// The compiler must not know these values.
int* volatile no_number = nullptr;
void (*volatile no_function)() = nullptr;
volatile bool goes_on = true;

int recurse(int depth) { return goes_on ? recurse(depth + 1) + depth : 0; }  // NOLINT(misc-no-recursion)

// Returns a value that changes from one process to the next for the key `random`. The bug `changed` gives it a fixed one instead.
__attribute__((no_sanitize("undefined"))) std::string misbehave(const std::string& key) {
  if (kBugs != nullptr && std::string_view(kBugs) == "changed") return key == "random" ? "!" : "";
  if (kBugs == nullptr || key.empty() || std::string_view(kBugs).find(key) == std::string_view::npos) return {};
  if (key == "null") *no_number = 1;
  if (key == "call") no_function();
  if (key == "recursion") recurse(0);
  if (key == "memory") throw std::bad_alloc();
  while (key == "loop" && goes_on) std::make_unique<std::string>(100, 'x').reset();
  return key == "random" ? std::string(static_cast<std::size_t>(::getpid()) % 1000, 'x') : std::string();
}

class Faulty : public lockstep::Service {
 public:
  Faulty() : Service("faulty.Rows") {
    method("Put", &Faulty::put);
    method("Get", &Faulty::get);
    method("Remind", &Faulty::remind);
    method("Send", &Faulty::send);
  }

  static lockstep::Result<std::string> deliver(const Row& row, const lockstep::Delivery& /*delivery*/) { return misbehave(row.key()); }
  lockstep::Outbox<Row, std::string> sends{this, "sends", deliver, &Faulty::on_sent};

  bool has_no_poison() const {
    for (const auto& [key, value] : rows_) {
      if (value == "poison") return false;
    }
    return true;
  }

 private:
  Row put(lockstep::Write& /*at*/, const Row& request) {
    rows_.put(request.key(), request.value() + misbehave(request.key()));
    Row response;
    response.set_value(*rows_.get(request.key()));
    return response;
  }
  Row get(const Row& request) const {
    Row response;
    response.set_value(rows_.get(request.key()).value_or("") + misbehave(request.value()));
    return response;
  }
  Row remind(lockstep::Write& at, const Row& request) {
    reminders_.set(request.key(), at.now + std::chrono::milliseconds(300));
    return {};
  }
  void on_reminder(lockstep::Write& /*at*/, const std::string& key) { rows_.put(key, "fired" + misbehave(key)); }
  Row send(lockstep::Write& /*at*/, const Row& request) {
    sends.add(request);
    return {};
  }
  void on_sent(lockstep::Write& /*at*/, const Row& request, const std::string& /*response*/) { rows_.put(request.key(), "sent"); }

  lockstep::Table<std::string, std::string> rows_{this, "rows"};
  lockstep::Timers<std::string> reminders_{this, "reminders", &Faulty::on_reminder};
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

}  // namespace faulty

int main(int argc, char** argv) {
  const std::string_view mode = argc > 1 ? argv[1] : "";
  if (mode == "simulator") return faulty::FaultySimulation().run(argc - 1, argv + 1);
  if (mode == "property") return std::fputs(faulty::FaultySimulation().find_counterexample().c_str(), stdout) < 0 ? 1 : 0;
  return lockstep::serve<faulty::Faulty>(argc, argv);
}
