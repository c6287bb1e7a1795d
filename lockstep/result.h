// lockstep/result.h: what a handler returns, and what a client receives.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <variant>

// Each header that a program includes reaches this one.
#if __cplusplus < 202302L || (defined(_GLIBCXX_RELEASE) && _GLIBCXX_RELEASE < 16) || (defined(__clang__) && __clang_major__ < 22)
#error "Lockstep needs -std=c++23 and GCC 16, or Clang 22 with the libstdc++ of GCC 16; docs/operating/install.md says how to get them."
#endif

namespace lockstep {

// gRPC's status codes.
enum class Code : std::uint8_t {
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,  // clients retry this one, so a handler should choose another
  data_loss = 15,
  unauthenticated = 16,
};

struct Error {
  Code code = Code::unknown;
  std::string message;
  friend bool operator==(const Error&, const Error&) = default;
};

// A response or an error. `return {};` is the empty response.
template <typename T>
class [[nodiscard]] Result {
 public:
  Result() = default;
  Result(T response) : value_(std::move(response)) {}
  Result(Error error) : value_(std::move(error)) {}

  explicit operator bool() const { return value_.index() == 0; }
  // Returns the response. The result must not be an error.
  T& operator*() { return std::get<T>(value_); }
  const T& operator*() const { return std::get<T>(value_); }
  T* operator->() { return &**this; }
  const T* operator->() const { return &**this; }
  // Returns the error. The result must not be a response.
  const Error& error() const { return std::get<Error>(value_); }

 private:
  std::variant<T, Error> value_;
};

// The result of Read::wait() and of Write::wait_for().
struct [[nodiscard]] Wait {
  std::string condition;  // opaque
};

// The return type of a handler that may wait: a response, an error, or `at.wait()`.
template <typename T>
struct [[nodiscard]] OrWait {
  OrWait() = default;
  OrWait(T response) : value(Result<T>(std::move(response))) {}
  OrWait(Error error) : value(Result<T>(std::move(error))) {}
  OrWait(Result<T> result) : value(std::move(result)) {}
  OrWait(Wait wait) : value(std::move(wait)) {}

  std::variant<Result<T>, Wait> value;
};

// A cursor returns this when it has moved its position past rows that give no message. It runs again soon.
struct Skip {};
// A cursor returns this when it has no more messages. Its stream then ends with the status OK.
struct End {};

// The return type of a cursor: the next message, an error, `at.wait()`, `Skip()` or `End()`.
template <typename T>
struct [[nodiscard]] Next {
  Next(T message) : value(std::move(message)) {}
  Next(Error error) : value(std::move(error)) {}
  Next(Wait wait) : value(std::move(wait)) {}
  Next(Skip skip) : value(skip) {}
  Next(End end) : value(end) {}

  std::variant<T, Error, Wait, Skip, End> value;
};

// Each step of a task returns whether the task must run again or is done.
enum class Step : std::uint8_t { again, done };

}  // namespace lockstep
