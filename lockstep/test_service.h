// lockstep/test_service.h: one service in memory, for unit tests in any framework (docs/service/unit-tests.md).
//
//   lockstep::TestService<Queue> test;
//   CHECK(test.call<PutResponse>("Put", R"(body: "a")"));
//   CHECK(test.call<Job>("Take")->body() == "a");
//   test.advance(std::chrono::minutes(1));
//   CHECK(test.call<Job>("Take")->attempt() == 2);
//
// Nothing happens by itself: the test moves the time, runs the tasks and ends the deliveries. As in the simulator, each handler also runs in
// a new object of the service, which must do the same.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <ostream>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "lockstep/test_engine.h"

namespace lockstep {

// TestService throws this if a handler has thrown, is not deterministic or has misused a table, or if the test has misused TestService. The
// text lists the last steps.
struct TestFailure : std::logic_error {
  using std::logic_error::logic_error;
};

namespace detail {

[[noreturn]] inline void fail_test(const std::string& why) { throw TestFailure(why); }

template <typename T>
T decoded_in_test(std::string_view bytes) {
  T value{};
  if (!decode(bytes, value)) fail_test(string_text(bytes) + " does not fit its type; a string field in it is probably not UTF-8");
  return value;
}

// Returns a text such as `NOT_FOUND: there is no job 7`.
std::string error_text(const Error& error);

}  // namespace detail

// Prints a status code, so that test frameworks can show it in their messages.
std::ostream& operator<<(std::ostream& out, Code code);

// A response or an error, like Result. If the test accesses the wrong one, a TestFailure shows what the result holds.
template <typename Response>
class TestResult {
 public:
  explicit TestResult(const Result<std::string>& bytes)
      : result_(bytes ? Result<Response>(detail::decoded_in_test<Response>(*bytes)) : Result<Response>(bytes.error())) {}

  explicit operator bool() const { return static_cast<bool>(result_); }
  const Response& operator*() const {
    if (!result_) detail::fail_test("the call has failed with " + detail::error_text(result_.error()));
    return *result_;
  }
  const Response* operator->() const { return &**this; }
  const Error& error() const {
    if (result_) detail::fail_test("the call has no error, but the response " + detail::message_text(*result_));
    return result_.error();
  }

  friend std::ostream& operator<<(std::ostream& out, const TestResult& own) {
    return out << (own ? detail::message_text(*own) : detail::error_text(own.error()));
  }

 private:
  Result<Response> result_;
};

// A call that may wait. Destroying it cancels the call.
template <typename Response>
class [[nodiscard]] TestCall {
 public:
  explicit TestCall(std::shared_ptr<detail::TestEngine::Slot> slot) : slot_(std::move(slot)) {}

  bool is_waiting() const { return !slot_->has_value(); }
  // Returns the call's result, or the error DEADLINE_EXCEEDED while the call still waits.
  TestResult<Response> result() const {
    return TestResult<Response>(slot_->value_or(Error{Code::deadline_exceeded, "lockstep: the handler waits"}));
  }

 private:
  std::shared_ptr<detail::TestEngine::Slot> slot_;
};

template <typename Request>
struct TestDelivery {
  Request request;
  Delivery delivery;  // describes its next attempt
};

template <typename S>
class TestService {
 public:
  // Creates the service. Like a new cluster, it has already run all hooks and filled all indexes.
  TestService() : TestService([] { return std::make_unique<S>(); }) {}
  // Use this overload for a service whose constructor takes arguments. `make_service` is called many times.
  explicit TestService(std::function<std::unique_ptr<S>()> make_service) : engine_(detail::TestEngine::make(std::move(make_service))) {}
  TestService(TestService&&) noexcept = default;
  TestService& operator=(TestService&&) noexcept = default;

  // --- calls: a request is a message, or a string in protobuf text ---

  // Sets `at.caller` for the following calls. At first, and after nullopt, the service's authenticator decides.
  TestService& as(std::optional<std::string> caller) {
    engine_->set_caller(std::move(caller));
    return *this;
  }
  // Sets a header, such as `authorization` or `idempotency-key`, for the following calls. An empty value removes the header.
  void set_metadata(std::string name, std::string value) { engine_->set_metadata(std::move(name), std::move(value)); }

  // Calls a method and returns its result. The call fails with DEADLINE_EXCEEDED if the handler waits.
  template <typename Response>
  TestResult<Response> call(std::string_view method, detail::TestRequest request = {}) {
    return start<Response>(method, request).result();
  }
  // Starts a call that may wait. If the handler waits, later steps of the test wake it.
  template <typename Response>
  TestCall<Response> start(std::string_view method, detail::TestRequest request = {}) {
    return TestCall<Response>(engine_->start(method, request, Response::default_instance()));
  }
  // Opens a stream. Its next() never waits: if no message is ready, it returns nullopt with the error DEADLINE_EXCEEDED.
  template <typename Response>
  Stream<Response> stream(std::string_view method, detail::TestRequest request = {}) {
    return Stream<Response>(engine_->open(method, request, Response::default_instance()));
  }

  // --- time, tasks and releases ---

  Time now() const { return engine_->now(); }
  // Moves the time forward, and fires each timer at its deadline. Tasks run to their end meanwhile.
  void advance(Duration time) { engine_->advance(time); }
  // Lets the tasks take turns until all have ended, or for at most `steps_max` steps. No time passes. Returns the number of steps.
  std::size_t run_tasks(std::optional<std::size_t> steps_max = std::nullopt) { return engine_->run_tasks(steps_max); }

  // Replaces the service with its next release, which must fit the schema, and runs the new hooks. Migrations and the filling of new indexes
  // are tasks, so the test can make calls before run_tasks() has ended them.
  template <typename Next>
  void upgrade() {
    upgrade([] { return std::make_unique<Next>(); });
  }
  void upgrade(ServiceFactory make_next) { engine_->upgrade(std::move(make_next)); }

  // --- outboxes: `position` is that in requests(), where the oldest comes first ---

  template <typename Request>
  std::vector<TestDelivery<Request>> requests(const std::string& outbox) {
    std::vector<TestDelivery<Request>> all;
    for (const detail::TestEngine::Request& one : engine_->requests(outbox, detail::shape_of<Request>)) {
      all.push_back({detail::decoded_in_test<Request>(one.bytes), one.delivery});
    }
    return all;
  }
  // Runs the result handler with this response, without calling the delivery function.
  template <typename Response>
  void respond(const std::string& outbox, const Response& response, std::size_t position = 0) {
    using Stored = std::conditional_t<std::is_convertible_v<Response, std::string_view>, std::string, Response>;
    engine_->end_attempt(outbox, position, detail::shape_of<Stored>, detail::encode(Stored(response)));
  }
  // Fails one delivery attempt before it reaches the outside system, so the request stays in the outbox.
  void fail(const std::string& outbox, std::size_t position = 0) { engine_->end_attempt(outbox, position, nullptr, Error()); }
  // Calls the service's own delivery function, and then the result handler. Returns the function's error, after which the request stays.
  std::optional<Error> deliver(const std::string& outbox, std::size_t position = 0) {
    const Result<std::string> response = engine_->call_delivery_function(outbox, position);
    engine_->end_attempt(outbox, position, nullptr, response);
    return response ? std::nullopt : std::optional(response.error());
  }
  // Calls the service's own delivery function, but loses its response, so the request stays in the outbox.
  void lose_response(const std::string& outbox, std::size_t position = 0) {
    static_cast<void>(engine_->call_delivery_function(outbox, position));
    fail(outbox, position);
  }

  // --- tables: the types must be those of the declaration, which may be private ---

  // Returns all rows of a Table. It also reads Timers, with lockstep::Time as `Mapped`.
  template <typename Key, typename Mapped>
  std::map<Key, Mapped> rows(const std::string& table) {
    std::map<Key, Mapped> all;
    for (const auto& row : engine_->rows(table, detail::shape_of<Key>, detail::shape_of<Mapped>)) {
      all.emplace(detail::decoded_in_test<Key>(row.first), detail::decoded_in_test<Mapped>(row.second));
    }
    return all;
  }
  // Returns all keys of a Table, a Set, Timers or Tasks.
  template <typename Key>
  std::vector<Key> keys(const std::string& table) {
    std::vector<Key> all;
    for (const auto& row : engine_->rows(table, detail::shape_of<Key>, nullptr)) all.push_back(detail::decoded_in_test<Key>(row.first));
    return all;
  }
  // Returns the content of a Value, or `T{}` if it has not been set.
  template <typename T>
  T value(const std::string& name) {
    const auto all = engine_->rows(name, detail::shape_of<void>, detail::shape_of<T>);
    return all.empty() ? T{} : detail::decoded_in_test<T>(all.front().second);
  }
  // Returns `reader(service)`, which may read the tables as a handler does. After an upgrade, name the new class: `read<Next>(reader)`.
  template <typename Current = S, typename Reader>
  auto read(const Reader& reader) {
    std::optional<std::decay_t<std::invoke_result_t<Reader, const Current&>>> result;
    engine_->read([&](const Service& service) {
      const auto* const current = dynamic_cast<const Current*>(&service);
      if (current == nullptr) detail::fail_test("the service has another class since its upgrade; name that in read<Next>()");
      result.emplace(std::invoke(reader, *current));
    });
    return std::move(*result);
  }

  // Describes the last writes, timers, task steps, hooks and results, with the rows that they changed.
  std::string history() const { return engine_->history(); }

 private:
  std::shared_ptr<detail::TestEngine> engine_;
};

}  // namespace lockstep
