// io/callback.h: a function that an object calls on its owner, as timers and end-of-turn hooks do.
//
// Unlike std::function, it never allocates and needs no destructor, so each request can afford one. The call runs on a copy, so the
// function may destroy the object that holds the callback.
#pragma once

#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

namespace io::inline lockstep_internal {

template <typename Signature>
class CallbackOf;

template <typename Result, typename... Arguments>
class CallbackOf<Result(Arguments...)> {
 public:
  // Takes a lambda that captures one pointer at most, such as `[this] { on_timeout(); }`.
  template <typename Function>
    requires(sizeof(Function) <= sizeof(void*) && std::is_invocable_v<const Function&, Arguments...>)
  CallbackOf(Function function) : call_(&call_copy<Function>) {
    static_assert(std::is_trivially_copyable_v<Function>);
    new (function_) Function(function);
  }

  Result operator()(Arguments... arguments) const { return call_(function_, std::forward<Arguments>(arguments)...); }

 private:
  template <typename Function>
  static Result call_copy(const std::byte* stored, Arguments... arguments) {
    const Function function = *std::launder(reinterpret_cast<const Function*>(stored));
    return function(std::forward<Arguments>(arguments)...);
  }

  Result (*call_)(const std::byte*, Arguments...);
  alignas(void*) std::byte function_[sizeof(void*)] = {};
};

using Callback = CallbackOf<void()>;

// A callback that passes its arguments to a member function: `io::call_to<&Survey::on_responses>(this)`.
template <auto kMethod, typename Owner>
auto call_to(Owner* owner) {
  return [owner](auto&&... arguments) { return (owner->*kMethod)(std::forward<decltype(arguments)>(arguments)...); };
}

}  // namespace io
