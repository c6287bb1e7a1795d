// lockstep/test_context.h: random choices, state and checks, for an action's client and for the fake of an outside system (simulation.h).
#pragma once

#include <any>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <list>
#include <optional>
#include <string_view>
#include <type_traits>

#include "lockstep/context.h"

namespace lockstep {

class TestContext {
 public:
  TestContext(const TestContext&) = delete;
  TestContext& operator=(const TestContext&) = delete;

  // Returns a random value from `first` to `last`, both included.
  template <std::integral T>
  T between(T first, std::type_identity_t<T> last) {
    const auto low = static_cast<std::uint64_t>(first);
    return static_cast<T>(low + draw(last < first ? std::nullopt : std::optional(static_cast<std::uint64_t>(last) - low)));
  }
  Duration between(Duration first, Duration last) { return Duration(between(first.count(), last.count())); }
  bool chance(int percent) { return between(0, 99) >= 100 - percent; }
  // Returns a random element of the container, which must not be empty.
  template <typename Container>
  typename Container::value_type pick(const Container& choices) {
    return *std::next(std::begin(choices), between(std::ptrdiff_t{0}, std::ssize(choices) - 1));
  }
  template <typename T>
  T pick(std::initializer_list<T> choices) {
    return pick<std::initializer_list<T>>(choices);
  }

  // Returns the stored object of the copyable type `T`, which is `T{}` at the start of a run. Each client has its own, and keeps the
  // changes of each action that completes. All fakes share one.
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
  TestContext() = default;
  ~TestContext() = default;

 private:
  // Returns a number in [0, max]. If `max` is nullopt, the range is empty, which fails the run.
  virtual std::uint64_t draw(std::optional<std::uint64_t> max) = 0;
  virtual std::list<std::any>& objects() = 0;
};

}  // namespace lockstep
