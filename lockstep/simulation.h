// lockstep/simulation.h: tests a service under disk, network and clock faults (docs/start.md).
//
//   int main(int argc, char** argv) {
//     lockstep::Simulation<Counter> simulation;
//     simulation.action("add", 3, [](lockstep::TestClient& client) {
//       AddRequest request;
//       request.set_amount(client.between(1, 10));
//       const lockstep::Result<Total> total = client.call<Total>("Add", request);
//       if (total) client.check(total->value() >= request.amount(), "the total includes the amount");
//     });
//     return simulation.run(argc, argv);
//   }
//
// The members run the code of lockstep::serve(). Every run checks consensus, storage, linearizability, retries, timers, waiting calls,
// streams, outboxes, tasks, indexes, backups and determinism. The functions below add checks of the service's own rules.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "lockstep/service.h"
#include "lockstep/test_client.h"

namespace lockstep {
namespace detail {

struct Action {
  std::string name;
  std::uint32_t weight = 1;
  std::function<void(TestClient&)> body;
};

struct Check {
  enum class Kind : std::uint8_t { always, eventually, sometimes };
  Kind kind = Kind::always;
  std::string name;
  std::function<bool(const Service&, const Read&, TestContext& fakes)> holds;  // empty for a probe of TestContext::reached()
  bool uses_fakes = false;
};

struct Fake {
  std::string outbox;
  std::function<Result<std::string>(TestContext& test, std::string_view request, const Delivery& delivery)> deliver;
};

struct Workload {
  ServiceFactory make_service;
  ServiceFactory make_model = {};
  ServiceFactory make_previous = {};
  std::vector<std::string> erasable_tables = {};
  std::vector<Action> actions = {};
  std::vector<Check> checks = {};
  std::vector<Fake> fakes = {};
  std::vector<std::string> writable_tables = {};
  std::vector<std::string> fixed_handlers = {};
};

int run_simulation(const Workload& workload, int argc, char** argv);
std::string find_counterexample(const Workload& workload, int test_count);

template <typename S>
std::unique_ptr<Service> make_service() {
  static_assert(std::is_convertible_v<S*, Service*>, "a service or a model must derive publicly from lockstep::Service");
  return std::make_unique<S>();
}

}  // namespace detail

template <typename S>
class Simulation {
 public:
  Simulation() : workload_{detail::make_service<S>} {}
  // Use this overload for a service whose constructor takes arguments.
  explicit Simulation(std::function<std::unique_ptr<S>()> make_service) : workload_{std::move(make_service)} {}

  // Adds something that clients do. `name` is one word. Each run varies the weights around the given ones.
  void action(std::string name, std::uint32_t weight, std::function<void(TestClient&)> body) {
    workload_.actions.push_back({std::move(name), weight, std::move(body)});
  }

  // Replaces the outside system of an outbox; each outbox needs one. The simulator calls `function` instead of the outbox's own delivery
  // function. It delays the calls, fails some before them, and loses some of their responses. Keep the fake's state in `test.memory()`.
  //
  //   lockstep::Result<Response> function(lockstep::TestContext& test, const Request& request, const lockstep::Delivery& delivery);
  template <typename Owner, typename Request, typename Response, typename Function>
  void fake(Outbox<Request, Response> Owner::* outbox, Function function) {
    constexpr bool kIsFake = std::is_invocable_r_v<Result<Response>, const Function&, TestContext&, const Request&, const Delivery&>;
    static_assert(kIsFake,
                  "a fake must be `lockstep::Result<Response>(lockstep::TestContext&, const Request&, const lockstep::Delivery&)`");
    if constexpr (kIsFake) {
      const auto erased = [function](TestContext& test, std::string_view bytes, const Delivery& delivery) {
        return detail::deliver_encoded<Request, Response>(bytes, [&](const Request& request) { return function(test, request, delivery); });
      };
      const std::unique_ptr<Service> service = workload_.make_service();
      workload_.fakes.push_back({(static_cast<S&>(*service).*outbox).name(), erased});
    }
  }

  // A predicate is `bool(const S&)` or `bool(const S&, const Read&)`, or such a const member function. It may read the tables. As
  // `bool(const S&, TestContext&)` it may also read the memory of the fakes.

  // Adds an invariant, which must hold after every write and every timer.
  template <typename Predicate>
  void always(std::string name, Predicate holds) {
    add(detail::Check::Kind::always, std::move(name), std::move(holds));
  }
  // Adds a liveness condition, which must become true once the clients have stopped and only timers, tasks and outboxes still run.
  template <typename Predicate>
  void eventually(std::string name, Predicate holds) {
    add(detail::Check::Kind::eventually, std::move(name), std::move(holds));
  }
  // Adds a coverage probe: `sim` lists it if it held in no run. It never fails a run.
  template <typename Predicate>
  void sometimes(std::string name, Predicate holds) {
    add(detail::Check::Kind::sometimes, std::move(name), std::move(holds));
  }
  // Declares a coverage probe that TestClient::reached() counts.
  void sometimes(std::string name) { workload_.checks.push_back({detail::Check::Kind::sometimes, std::move(name), {}}); }

  // Compares the service with `Model`, a second, simpler implementation with the same service name. The model gets each write once and in
  // order, so it may keep its state in ordinary members, but nothing undoes changes to those. Its responses and error codes must equal the
  // service's. If one of its tables has the name of a table of the service, their rows must be equal too. Its timers must have the names of
  // the service's timers, and fire with them.
  template <typename Model>
  void model() {
    workload_.make_model = detail::make_service<Model>;
  }

  // In the scenario `life`, an operator erases rows of this table with `edit`. Your handlers and checks must cope with that.
  void operator_may_erase(std::string table) { workload_.erasable_tables.push_back(std::move(table)); }
  // Likewise, the operator creates and changes rows of this table. It combines the keys and the values that the table has had.
  void operator_may_write(std::string table) { workload_.writable_tables.push_back(std::move(table)); }

  // Names the service's previous release, which has a lower version. Some runs begin with it on some members, and upgrade them. Until the
  // cluster has adopted the new version, both must do the same in every write.
  template <typename Previous>
  void upgrade_from() {
    workload_.make_previous = detail::make_service<Previous>;
  }
  // Names a method, or a table of timers, tasks or outbox requests, whose handler differs from the previous release's on purpose. That
  // release may then have the same version. Runs let either one lead, and check that each can go on from the other's rows.
  void fixed(std::string handler) { workload_.fixed_handlers.push_back(std::move(handler)); }

  // Performs the command in argv, and returns the exit code. `--help` lists the commands.
  int run(int argc, char** argv) const { return detail::run_simulation(workload_, argc, argv); }

  // Runs the actions and checks as a rapidcheck state test, without a cluster and without faults. Returns an empty string if all tests
  // pass, and otherwise a failing one, shrunk. In doctest: `CHECK(simulation.find_counterexample() == "");`
  [[nodiscard]] std::string find_counterexample(int test_count = 100) const { return detail::find_counterexample(workload_, test_count); }

  // This function is not public API.
  const detail::Workload& workload() const { return workload_; }

 private:
  template <typename Predicate>
  void add(detail::Check::Kind kind, std::string name, Predicate holds) {
    constexpr bool kTakesRead = std::is_invocable_r_v<bool, const Predicate&, const S&, const Read&>;
    constexpr bool kTakesFakes = !kTakesRead && std::is_invocable_r_v<bool, const Predicate&, const S&, TestContext&>;
    constexpr bool kIsPredicate = kTakesRead || kTakesFakes || std::is_invocable_r_v<bool, const Predicate&, const S&>;
    static_assert(kIsPredicate,
                  "a predicate must be `bool(const YourService&)`, and may also take `const lockstep::Read&` or `lockstep::TestContext&`");
    const auto erased = [holds](const Service& service, [[maybe_unused]] const Read& at, [[maybe_unused]] TestContext& fakes) -> bool {
      if constexpr (kTakesRead) return std::invoke(holds, static_cast<const S&>(service), at);
      else if constexpr (kTakesFakes) return std::invoke(holds, static_cast<const S&>(service), fakes);
      else if constexpr (kIsPredicate) return std::invoke(holds, static_cast<const S&>(service));
      else return false;
    };
    workload_.checks.push_back({kind, std::move(name), erased, kTakesFakes});
  }

  detail::Workload workload_;
};

}  // namespace lockstep
