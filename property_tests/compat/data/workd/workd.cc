// workd: the service whose failed work the releases have recorded (traces/released/README.md).
//
// Every release with services compiles this file, and today's build replays their logs. So never change what a handler does, and use only
// C++20 and the API of those releases.
//
// Files in the working directory control it:
//
//   version      has the service's version. Each version adds a hook and an index.
//   crash-NAME   makes the work NAME crash once, or the index NAME at a row with the value `crashes NAME`.
//   unreachable  makes all deliveries fail.
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <deque>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string>
#include <system_error>

#include <lockstep/service.h>

#include "work.pb.h"

// Of all kinds of work, bbeee1ff has only timers.
#if __has_include(<lockstep/outbox.h>)
#define HAS_ALL_WORK
#endif
#if __has_include(<lockstep/key_options.h>)
#define HAS_IDEMPOTENCY_KEYS
#endif

namespace recorded {

namespace {

std::uint32_t read_version() {
  std::uint32_t version = 1;
  std::ifstream("version") >> version;
  return version;
}

void crash_if_requested(const std::string& name) {
  std::error_code ignored;  // a name may be too long for a file
  if (std::filesystem::remove("crash-" + name, ignored)) std::abort();
}

class WorkService : public lockstep::Service {
 public:
  WorkService() : Service("recorded.Work", read_version()) {
    method("Run", &WorkService::run);
    method("Get", &WorkService::get);
#ifdef HAS_ALL_WORK
    on_version(1, &WorkService::on_first_version);
    for (std::uint32_t version = 2; version <= read_version(); ++version) add_version(version);
#endif
#ifdef HAS_IDEMPOTENCY_KEYS
    idempotency_keys(lockstep::since(1), {.lifetime = std::chrono::seconds(2)});
#endif
  }

 private:
  Empty run(lockstep::Write& at, const Script& script) {
    for (const Step& step : script.steps()) run_step(at, step);
    return {};
  }

  void run_step(lockstep::Write& at, const Step& step) {
    const Step::Action action = step.action();
    const lockstep::Time deadline = at.now + std::chrono::milliseconds(step.delay_ms());
    if (action == Step::PUT) rows_.put(step.name(), step.value());
    if (action == Step::ERASE) rows_.erase(step.name());
    if (action == Step::PLAN) plans_.put(step.name(), step.value());
    if (action == Step::SET) timers_.set(step.name(), deadline);
    if (action == Step::CANCEL) timers_.cancel(step.name());
    if (action == Step::FENCE) fences_.set(step.name(), deadline);
    if (action == Step::NOTE) put_note(step.name());
    if (action == Step::PERFORM) perform(at, step.name());
#ifdef HAS_ALL_WORK
    if (action == Step::START) tasks_.start(step.name());
    if (action == Step::SEND) requests_.add(step.name());
#endif
  }

  State get(const Empty& /*request*/) const {
    State state;
    for (const auto& [name, value] : rows_) (*state.mutable_rows())[name] = value;
#ifdef HAS_ALL_WORK
    state.set_request_count(requests_.size());
#endif
    return state;
  }

  void put_note(const std::string& name) {
    Note note;
    if (!note.ParseFromString("\x08\x01\x10\x02\x18\x03")) std::abort();  // the fields 1, 2 and 3
    notes_.put(name, note);
  }

  // A plan applies to all names that begin with its own name and a slash.
  void perform(lockstep::Write& at, const std::string& name) {
    crash_if_requested(name);
    const std::string plan = plans_.get(name.substr(0, name.find('/'))).value_or("");
    if (plan == "shrink") {
      rows_.erase(name);
      return;
    }

    rows_.put(name, "done by write " + std::to_string(at.index));
    if (plan == "throw") throw std::runtime_error("as planned");
    if (plan == "repeat") timers_.set(name, at.now + std::chrono::hours(1000));
#ifdef HAS_ALL_WORK
    // It waits until the newest index is complete.
    if (plan == "wait") static_cast<void>(indexes_.at(at.version - 2).find(0).first());
#endif
  }

  void on_fence(lockstep::Write& /*at*/, const std::string& name) { rows_.put(name, ""); }

  lockstep::Table<std::string, std::string> rows_{this, "rows"};
  lockstep::Table<std::string, std::string> plans_{this, "plans"};
  lockstep::Table<std::string, Note> notes_{this, "notes"};
  lockstep::Timers<std::string> timers_{this, "timers", &WorkService::perform};
  lockstep::Timers<std::string> fences_{this, "fences", &WorkService::on_fence};

#ifdef HAS_ALL_WORK
  void add_version(std::uint32_t version) {
    const std::string name = "index" + std::to_string(version);
    const auto size_of = [name](const std::string& value) -> std::uint64_t {
      if (value == "crashes " + name) crash_if_requested(name);
      if (value == "not for " + name) throw std::runtime_error("as planned");
      return value.size();
    };
    indexes_.emplace_back(this, name, rows_, size_of, lockstep::since(version));
    on_version(version, &WorkService::on_later_version);
  }

  // This timer is due while the cluster is still being founded.
  void on_first_version(lockstep::Write& at) { timers_.set("first", at.now); }
  void on_later_version(lockstep::Write& at) { perform(at, "hook" + std::to_string(at.version)); }

  lockstep::Step on_task(lockstep::Write& at, const std::string& name) {
    perform(at, name);
    return lockstep::Step::done;
  }

  static lockstep::Result<std::string> deliver(const std::string& /*name*/, const lockstep::Delivery& /*delivery*/) {
    if (std::filesystem::exists("unreachable")) return lockstep::Error{lockstep::Code::unavailable, "as planned"};
    return std::string("delivered");
  }

  void on_result(lockstep::Write& at, const std::string& name, const std::string& /*response*/) { perform(at, name); }

  lockstep::Tasks<std::string> tasks_{this, "tasks", &WorkService::on_task};
  lockstep::Outbox<std::string, std::string> requests_{this, "requests", deliver, &WorkService::on_result};
  std::deque<lockstep::Index<std::string, std::string, std::uint64_t>> indexes_;  // that of version 2 is the first
#endif
};

}  // namespace

}  // namespace recorded

int main(int argc, char** argv) { return lockstep::serve<recorded::WorkService>(argc, argv); }
