// io/callback.h: a function that an object calls on its owner, as timers and end-of-turn hooks do.
//
// Unlike std::function, it never allocates and needs no destructor, so each request can afford one. The call runs on a copy, so the
// function may destroy the callback's owner.
#pragma once

#include <concepts>
#include <cstddef>
#include <new>
#include <type_traits>

namespace io::inline lockstep_internal {

class Callback {
 public:
  // Takes a lambda that captures one pointer at most, such as `[this] { on_timeout(); }`.
  template <std::invocable Function>
    requires(std::is_trivially_copyable_v<Function> && sizeof(Function) <= sizeof(void*))
  Callback(Function function) : call_(&call_copy<Function>) {
    new (function_) Function(function);
  }

  void operator()() const { call_(function_); }

 private:
  template <typename Function>
  static void call_copy(const std::byte* stored) {
    const Function function = *std::launder(reinterpret_cast<const Function*>(stored));
    function();
  }

  void (*call_)(const std::byte*);
  alignas(void*) std::byte function_[sizeof(void*)] = {};
};

}  // namespace io
