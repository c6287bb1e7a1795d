// lockstep/handler.h: checks the signature of a handler, and erases its types. Nothing here is public API.
#pragma once

#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "lockstep/context.h"
#include "lockstep/definition.h"
#include "lockstep/encoding.h"
#include "lockstep/result.h"

namespace lockstep::detail {

// The parts of a handler's return type.
template <typename T>
struct Returned {
  using Response = T;
  static constexpr bool kMayWait = false;
  static constexpr bool kIsNext = false;
  static Outcome deliver(const T& response, FieldOrder order, std::string& out) {
    append_message(out, response, order);
    return {};
  }
};

template <typename T>
struct Returned<Result<T>> : Returned<T> {
  static Outcome deliver(const Result<T>& result, FieldOrder order, std::string& out) {
    return result ? Returned<T>::deliver(*result, order, out) : result.error();
  }
};

template <typename T>
struct Returned<OrWait<T>> {
  using Response = T;
  static constexpr bool kMayWait = true;
  static constexpr bool kIsNext = false;
  static Outcome deliver(const OrWait<T>& result, FieldOrder order, std::string& out) {
    if (const Wait* const wait = std::get_if<Wait>(&result.value)) return *wait;
    return Returned<Result<T>>::deliver(std::get<Result<T>>(result.value), order, out);
  }
};

template <typename T>
struct Returned<Next<T>> {
  using Response = T;
  static constexpr bool kMayWait = true;
  static constexpr bool kIsNext = true;
  static Outcome deliver(Next<T> next, T& out) {
    const auto take = [&out](auto& value) -> Outcome {
      if constexpr (std::is_same_v<decltype(value), T&>) out = std::move(value);
      else return std::move(value);
      return {};
    };
    return std::visit(take, next.value);
  }
};

template <>
struct Returned<void> {
  using Response = void;
  static constexpr bool kMayWait = false;
  static constexpr bool kIsNext = false;
};

// The parts of a handler's type. This primary template is for the types that are not handlers.
template <typename Pointer>
struct Signature {
  static constexpr bool kIsHandler = false;
};

template <typename Its, typename Argument, typename Return, bool kWrites, bool kChangesRequest = false>
struct HandlerSignature : Returned<Return> {
  static constexpr bool kIsHandler = true;
  static constexpr bool kIsWrite = kWrites;
  static constexpr bool kIsCursor = kChangesRequest;
  using Owner = Its;
  using Request = Argument;
};

template <typename Return, typename Owner, typename Request, bool kNoexcept>
struct Signature<Return (Owner::*)(Write&, const Request&) noexcept(kNoexcept)> : HandlerSignature<Owner, Request, Return, true> {};
template <typename Return, typename Owner, typename Request, bool kNoexcept>
struct Signature<Return (Owner::*)(const Read&, const Request&) const noexcept(kNoexcept)>
    : HandlerSignature<Owner, Request, Return, false> {};
template <typename Return, typename Owner, typename Request, bool kNoexcept>
struct Signature<Return (Owner::*)(const Request&) const noexcept(kNoexcept)> : HandlerSignature<Owner, Request, Return, false> {};
template <typename Return, typename Owner, typename Request, bool kNoexcept>
struct Signature<Return (Owner::*)(const Read&, Request&) const noexcept(kNoexcept)>
    : HandlerSignature<Owner, Request, Return, false, true> {};

// The class of a handler for on_version(); void for any other type.
template <typename Pointer>
struct HookOwner : std::type_identity<void> {};
template <typename Owner, bool kNoexcept>
struct HookOwner<void (Owner::*)(Write&) noexcept(kNoexcept)> : std::type_identity<Owner> {};

// Each wrong signature gets exactly one compile error.
template <typename Pointer>
constexpr bool check_handler() {
  using Parts = Signature<Pointer>;
  static_assert(Parts::kIsHandler,
                "a handler must be a member function `Response name(lockstep::Write& at, const Request& request)` for a write, or "
                "`Response name(const Request& request) const` for a read, which may also take `const lockstep::Read& at` first, or "
                "`lockstep::Next<Response> name(const lockstep::Read& at, Request& request) const` for a cursor");
  if constexpr (Parts::kIsHandler) {
    constexpr bool kTakesMessage = ProtobufMessage<typename Parts::Request>;
    constexpr bool kReturnsMessage = ProtobufMessage<typename Parts::Response>;
    constexpr bool kIsWholeCursor = Parts::kIsCursor == Parts::kIsNext;
    static_assert(kTakesMessage, "a handler's request must be the method's protobuf message");
    static_assert(kReturnsMessage,
                  "a handler must return the method's protobuf message, lockstep::Result<Response> or lockstep::OrWait<Response>");
    static_assert(kIsWholeCursor,
                  "a cursor must be `lockstep::Next<Response> name(const lockstep::Read& at, Request& request) const`; other handlers "
                  "take a const request, and do not return lockstep::Next");
    return kTakesMessage && kReturnsMessage && kIsWholeCursor;
  }
  return false;
}

template <typename Pointer>
Method make_method(const Definition& definition, std::string name, typename Signature<Pointer>::Owner& owner, Pointer handler) {
  using Parts = Signature<Pointer>;
  using Request = typename Parts::Request;
  using Response = typename Parts::Response;
  Method method{std::move(name), &Request::default_instance(), &Response::default_instance(), Parts::kIsWrite, Parts::kMayWait, 1, {}};
  method.address = address_of(handler);
  if constexpr (Parts::kIsCursor) {
    method.cursor = [&owner, handler](Write& at, google::protobuf::Message& request, google::protobuf::Message& response) {
      return Parts::deliver((owner.*handler)(at, static_cast<Request&>(request)), static_cast<Response&>(response));
    };
  } else {
    constexpr bool kTakesAt = !std::is_invocable_v<Pointer, decltype(owner), const Request&>;
    method.sees_caller = kTakesAt;
    method.handler = [&definition, &owner, handler](Write& at, const google::protobuf::Message& message, std::string& out) {
      const auto& request = static_cast<const Request&>(message);
      // A session stores the response to a write, but the response to a read is never stored.
      const FieldOrder order = Parts::kIsWrite ? definition.run.field_order : FieldOrder::unknown_last;
      if constexpr (kTakesAt) return Parts::deliver((owner.*handler)(at, request), order, out);
      else return Parts::deliver((owner.*handler)(request), order, out);
    };
  }
  return method;
}

}  // namespace lockstep::detail
