// A program with one embedded member, for processes_test.py and for bench/service/embedded.py.
//
// usage: embedded_host NAME=VALUE...
//
// It reads commands from stdin, and ends at its end. Each command prints `done` when it has finished.
//
//   write PREFIX    starts eight threads that put rows, and print `acknowledged KEY` for each response
//   restart         stops the member, and starts it again
//   finish          ends the threads
//   feed            prints `executed KEY` for each put so far
//   backup FILE     saves a backup
//   crash           repeats a write whose handler kills the process, and prints `refused MESSAGE` once that fails for good
//   fuse            makes a timer kill the process, if the cluster was founded with the variable EMBEDDED_HOST_TIMER
//   bench WAY METHOD CALLERS SECONDS    prints the CPU time of the process per call; WAY is `futures`, `callbacks` or the client URL
#include <sys/resource.h>

#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <latch>
#include <memory>
#include <mutex>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "core/service/testing/test_features.h"
#include "lockstep/client.h"
#include "lockstep/member.h"

namespace {

using features::Row;

struct Crashing : service::testing::Features {
  Crashing() { on_version(2, "timer", &Crashing::start_timer); }

  void start_timer(lockstep::Write& at) {
    if (std::getenv("EMBEDDED_HOST_TIMER") != nullptr) timers.set("fuse", at.now);  // NOLINT(concurrency-mt-unsafe)
  }
  void crash_if_row_exists(lockstep::Write& at, const std::string& key) {
    if (rows.contains(key)) static_cast<void>(std::raise(SIGKILL));
    timers.set(key, at.now + std::chrono::milliseconds(100));
  }
  lockstep::Timers<std::string> timers{this, "timers", &Crashing::crash_if_row_exists};

  // A put with the name `crash` dies in this index's function.
  static std::optional<std::string> crash_for_name(const Row& row) {
    if (row.name() == "crash") static_cast<void>(std::raise(SIGKILL));
    return std::nullopt;
  }
  lockstep::Index<std::string, Row, std::string> by_crash{this, "by_crash", rows, crash_for_name};
};

Row row_of(const std::string& key, const std::string& owner) {
  Row row;
  row.set_key(key);
  row.set_owner(owner);
  return row;
}

double cpu_microseconds() {
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  return static_cast<double>((usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1'000'000 + usage.ru_utime.tv_usec + usage.ru_stime.tv_usec);
}

class Host {
 public:
  explicit Host(lockstep::MemberOptions options) : options_(std::move(options)) { start(); }

  void run(const std::string& line) {
    std::istringstream words(line);
    std::string command;
    std::string argument;
    words >> command >> argument;
    if (command == "write") begin_writes(argument);
    if (command == "restart") start();
    if (command == "finish") writers_.clear();
    if (command == "feed") print_feed();
    if (command == "backup") check(member()->save_backup(argument));
    if (command == "crash") crash();
    if (command == "fuse") static_cast<void>(put_until_decided(row_of("fuse", "")));
    if (command == "bench") bench(argument, words);
    print("done");
  }

 private:
  void print(const std::string& line) {
    const std::lock_guard lock(mutex_);
    std::cout << line << std::endl;
  }
  void check(const std::optional<lockstep::Error>& error) {
    if (error) print("error " + error->message);
  }
  std::shared_ptr<lockstep::Member> member() {
    const std::lock_guard lock(mutex_);
    return member_;
  }

  void start() {
    if (member_ != nullptr) member_->stop();
    lockstep::Result<lockstep::Member> started = lockstep::start<Crashing>(options_);
    if (!started) return check(started.error());
    const auto own = std::make_shared<lockstep::Member>(std::move(*started));
    if (member_ != nullptr) check(own->wait_until_ready());
    const std::lock_guard lock(mutex_);
    member_ = own;
  }

  void begin_writes(const std::string& prefix) {
    for (int thread = 0; thread < 8; ++thread) {
      writers_.emplace_back([this, own = prefix + "/" + std::to_string(thread) + "/"](const std::stop_token& stop) {
        for (int i = 0; !stop.stop_requested(); ++i) {
          const lockstep::Result<Row> put = member()->call<Row>("Put", row_of(own + std::to_string(i), "writer")).get();
          if (put) print("acknowledged " + own + std::to_string(i));
          else if (put.error().code != lockstep::Code::unavailable) check(put.error());
          std::this_thread::sleep_for(std::chrono::milliseconds(5));  // limits the load
        }
      });
    }
  }

  void print_feed() {
    const lockstep::Result<Row> last = member()->call<Row>("Put", row_of("last", "writer")).get();
    if (!last) return check(last.error());
    lockstep::Stream<Row> feed = member()->stream<Row>("Feed", Row());
    for (std::optional<Row> put = feed.next(); put && put->key() != "last"; put = feed.next()) print("executed " + put->key());
    check(feed.error());
  }

  lockstep::Result<Row> put_until_decided(const Row& row) {
    for (;;) {
      lockstep::Result<Row> put = member()->call<Row>("Put", row).get();
      if (put || put.error().code != lockstep::Code::unavailable) return put;
    }
  }

  void crash() {
    Row row;
    row.set_name("crash");
    if (const lockstep::Result<Row> put = put_until_decided(row); !put) print("refused " + put.error().message);
  }

  // Each caller has one call open at a time.
  struct Load {
    std::string method;
    Row request = row_of("key", "");
    std::atomic<std::uint64_t> count = 0;
    std::stop_source stop;
  };

  void call_from_thread(Load& load, const std::string& way) {
    const std::shared_ptr<lockstep::Member> own = member();
    lockstep::Client client("features.Rows", {.endpoints = {way}});
    for (; !load.stop.stop_requested(); ++load.count) {
      const lockstep::Result<Row> result =
          way == "futures" ? own->call<Row>(load.method, load.request).get() : client.call<Row>(load.method, load.request);
      if (!result) return check(result.error());
    }
  }

  void call_from_callbacks(Load& load, std::latch& ended) {
    const std::optional<lockstep::Error> refusal =
        member_->call<Row>(load.method, load.request, {}, [this, &load, &ended](const lockstep::Result<Row>& result) {
          if (!result) check(result.error());
          ++load.count;
          load.stop.stop_requested() ? ended.count_down() : call_from_callbacks(load, ended);
        });
    check(refusal);
    if (refusal) ended.count_down();
  }

  void bench(const std::string& way, std::istream& words) {
    Load load;
    int caller_count = 0;
    int seconds = 0;
    words >> load.method >> caller_count >> seconds;
    member_->call<Row>("Put", load.request).wait();

    const double before = cpu_microseconds();
    std::latch ended(way == "callbacks" ? caller_count : 0);
    std::vector<std::jthread> threads;
    for (int i = 0; i < caller_count; ++i) {
      if (way == "callbacks") call_from_callbacks(load, ended);
      else threads.emplace_back([&] { call_from_thread(load, way); });
    }
    std::this_thread::sleep_for(std::chrono::seconds(seconds));
    print("microseconds " + std::to_string((cpu_microseconds() - before) / static_cast<double>(load.count)));
    load.stop.request_stop();
    ended.wait();
  }

  const lockstep::MemberOptions options_;
  std::mutex mutex_;
  std::shared_ptr<lockstep::Member> member_;  // only the main thread changes it
  std::vector<std::jthread> writers_;
};

}  // namespace

int main(int argc, char** argv) {
  lockstep::MemberOptions options{.timeout = std::chrono::minutes(2)};
  for (const std::string& setting : std::vector<std::string>(argv + 1, argv + argc)) {
    options.settings[setting.substr(0, setting.find('='))] = setting.substr(setting.find('=') + 1);
  }
  Host host(options);
  for (std::string line; std::getline(std::cin, line);) host.run(line);
  return 0;
}
