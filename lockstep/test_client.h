// lockstep/test_client.h: the client that an action of a workload uses (lockstep/simulation.h).
//
// An action reads like blocking code, but it has no thread. At a call, a sleep or the next() of a stream it is left by an exception.
// When the result is there it runs again from its start, with the same random numbers and the same earlier results. So an action must:
//
//   - take all its choices from the client,
//   - keep what later actions need in memory(), and change nothing else outside itself,
//   - not use `catch (...)` or `noexcept` around those functions, and not call them in a destructor.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

#include "lockstep/context.h"
#include "lockstep/result.h"
#include "lockstep/stream.h"
#include "lockstep/test_context.h"

namespace lockstep {

class TestClient : public TestContext {
 public:
  // Calls a method, as lockstep::Client::call() does. Any call may fail because of a fault, and a write may then have taken effect or not:
  // see is_unknown(). Without `timeout`, the run chooses a random timeout.
  template <typename Response>
  Result<Response> call(std::string_view method, const google::protobuf::Message& request, std::optional<Duration> timeout = std::nullopt) {
    return detail::response_of<Response>([&](auto& response) { return call_into(method, request, response, timeout, false); });
  }
  // Makes a read that a member may serve from its own state, as lockstep::Client::call_stale() does.
  template <typename Response>
  Result<Response> call_stale(std::string_view method, const google::protobuf::Message& request,
                              std::optional<Duration> timeout = std::nullopt) {
    return detail::response_of<Response>([&](auto& response) { return call_into(method, request, response, timeout, true); });
  }
  // Calls a method that has a stream of responses, as lockstep::Client::stream() does. The simulator keeps reading some streams after their
  // actions have ended, and checks their messages.
  template <typename Response>
  Stream<Response> stream(std::string_view method, const google::protobuf::Message& request) {
    return Stream<Response>(open_stream(method, request, Response::default_instance()));
  }
  // Sets a header for the following calls and streams of this action.
  virtual void set_metadata(std::string name, std::string value) = 0;

  // Returns whether the last call, or the last next() of a stream, ended without the handler's response or error.
  virtual bool is_unknown() const = 0;
  virtual void sleep(Duration time) = 0;

  // Returns a short text that no other call of this function in the run returns.
  virtual std::string unique() = 0;
  // Returns this client's number, counted from 0. A run has several clients, and each runs one action at a time.
  virtual std::uint32_t number() const = 0;

 protected:
  TestClient() = default;
  ~TestClient() = default;
  [[noreturn]] static void leave_action() { throw Leaving{}; }

 private:
  struct Leaving {};  // not a std::exception, so an action's own handlers let it pass

  virtual std::optional<Error> call_into(std::string_view method, const google::protobuf::Message& request,
                                         google::protobuf::Message& response, std::optional<Duration> timeout, bool is_stale) = 0;
  virtual std::unique_ptr<detail::StreamSource> open_stream(std::string_view method, const google::protobuf::Message& request,
                                                            const google::protobuf::Message& response) = 0;
};

}  // namespace lockstep
