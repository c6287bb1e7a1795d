// lockstep/test_client.h: the client that an action of a workload uses (lockstep/simulation.h).
//
// An action reads like blocking code, but it has no thread. At a call or a sleep it is left by an exception. When the result is there it
// runs again from its start, and gets the same random numbers and the same earlier results. So an action must:
//
//   - take all its choices from the client,
//   - keep what later actions need in memory(), and change nothing else outside itself,
//   - not use `catch (...)` or `noexcept` around call() and sleep(), and not call them in a destructor.
#pragma once

#include <any>
#include <concepts>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include <google/protobuf/message.h>

#include "lockstep/context.h"
#include "lockstep/result.h"

namespace lockstep {

class TestClient {
 public:
  TestClient(const TestClient&) = delete;
  TestClient& operator=(const TestClient&) = delete;

  // As lockstep::Client::call(). Any call may fail because of a fault, and a write may then have taken effect or not: see is_unknown().
  // Without `timeout`, the run draws one.
  template <typename Response>
  Result<Response> call(std::string_view method, const google::protobuf::Message& request, std::optional<Duration> timeout = std::nullopt) {
    static_assert(std::is_base_of_v<google::protobuf::Message, Response>, "call<Response>() needs the method's response message");
    Response response;
    if (std::optional<Error> error = call_into(method, request, response, timeout)) return std::move(*error);
    return Result<Response>(std::move(response));
  }
  // Whether the last call ended without the handler's response or error.
  virtual bool is_unknown() const = 0;
  virtual void sleep(Duration time) = 0;

  // Random choices. Both ends of a range are included.
  template <std::integral T>
  T between(T first, std::type_identity_t<T> last) {
    const auto low = static_cast<std::uint64_t>(first);
    return static_cast<T>(low + draw(last < first ? std::nullopt : std::optional(static_cast<std::uint64_t>(last) - low)));
  }
  Duration between(Duration first, Duration last) { return Duration(between(first.count(), last.count())); }
  bool chance(int percent) { return between(0, 99) >= 100 - percent; }
  // One element of a container that is not empty.
  template <typename Container>
  typename Container::value_type pick(const Container& choices) {
    return *std::next(std::begin(choices), between(std::ptrdiff_t{0}, std::ssize(choices) - 1));
  }
  template <typename T>
  T pick(std::initializer_list<T> choices) {
    return pick<std::initializer_list<T>>(choices);
  }

  // A short text that no other call of this function in the run returns.
  virtual std::string unique() = 0;
  // From 0. A run has several clients, and each runs one action at a time.
  virtual std::uint32_t number() const = 0;

  // This client's copyable object of that type. It is `T{}` at the start of a run, and keeps the changes of each action that completes.
  template <typename T>
  T& memory() {
    for (std::any& object : objects()) {
      if (T* const found = std::any_cast<T>(&object)) return *found;
    }
    return std::any_cast<T&>(objects().emplace_back(T{}));
  }

  // Fails the run unless `holds` is true. `what` states what should hold.
  virtual void check(bool holds, std::string_view what) = 0;
  // Counts a coverage probe that Simulation::sometimes() has declared.
  virtual void reached(std::string_view probe) = 0;

 protected:
  TestClient() = default;
  ~TestClient() = default;
  [[noreturn]] static void leave_action() { throw Leaving{}; }

 private:
  struct Leaving {};  // not a std::exception, so an action's own handlers let it pass

  virtual std::optional<Error> call_into(std::string_view method, const google::protobuf::Message& request,
                                         google::protobuf::Message& response, std::optional<Duration> timeout) = 0;
  // Returns a number in [0, max]. nullopt: the range is empty, which fails the run.
  virtual std::uint64_t draw(std::optional<std::uint64_t> max) = 0;
  virtual std::list<std::any>& objects() = 0;
};

}  // namespace lockstep
