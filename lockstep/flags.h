// lockstep/flags.h: a service's own flags. They appear in --help, as `LOCKSTEP_…` variables and in the configuration file.
//
//   int main(int argc, char** argv) {
//     std::string url;
//     lockstep::Flags flags;
//     flags.add("payment-url", url, "URL of the payment service").required();
//     return lockstep::serve(argc, argv, flags, [&] { return std::make_unique<Orders>(url); });
//   }
//
// Flags are for the authenticator and for outboxes. Members may have different flags, so a handler's result would change with the leader:
// keep such a setting in a Value, and change it with a write.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "lockstep/context.h"

namespace lockstep {
namespace detail {

using FlagValue = std::variant<std::string, bool, std::int64_t, Duration>;

struct FlagDefinition {
  std::string name;
  std::string help;
  FlagValue fallback;
  std::function<bool(const FlagValue& value)> set;  // false: the value is out of the variable's range
  bool is_required = false;
  bool is_secret = false;
};

}  // namespace detail

class Flags {
 public:
  class FlagOptions {
   public:
    explicit FlagOptions(detail::FlagDefinition& flag) : flag_(flag) {}
    // The daemon refuses to start without a value.
    FlagOptions& required() {
      flag_.is_required = true;
      return *this;
    }
    // Keeps the value out of --help, --check, /debug/, the log and flight recordings. Only a string flag can be secret.
    FlagOptions& secret() {
      flag_.is_secret = true;
      return *this;
    }

   private:
    detail::FlagDefinition& flag_;
  };

  // Declares a flag that sets `variable`. `name` has lower-case letters, digits and `-`. The variable's present value is the default, and
  // serve() sets it before the member starts. It is a std::string, a bool, an integer or a std::chrono::duration.
  template <typename T>
  FlagOptions add(std::string name, T& variable, std::string help) {
    if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, bool>) {
      return add_as<T>(std::move(name), variable, std::move(help));
    } else if constexpr (std::integral<T>) {
      return add_as<std::int64_t>(std::move(name), variable, std::move(help));
    } else {
      constexpr bool kIsDuration = std::is_convertible_v<T, Duration>;
      static_assert(kIsDuration, "a flag's variable must be a std::string, a bool, an integer or a std::chrono::duration");
      if constexpr (kIsDuration) return add_as<Duration>(std::move(name), variable, std::move(help));
      else return FlagOptions(flags_.emplace_back());
    }
  }

  // Adds a check of the flags. `problem` runs when all variables are set. If it returns a text that is not empty, the daemon prints the
  // text and refuses to start.
  void check(std::function<std::string()> problem) { checks_.push_back(std::move(problem)); }

  // definitions() and checks() are not public API.
  const std::deque<detail::FlagDefinition>& definitions() const { return flags_; }
  const std::vector<std::function<std::string()>>& checks() const { return checks_; }

 private:
  template <typename Parsed, typename T>
  FlagOptions add_as(std::string name, T& variable, std::string help) {
    const auto set = [&variable](const detail::FlagValue& given) {
      const auto& value = std::get<Parsed>(given);
      if constexpr (std::is_same_v<Parsed, Duration>) variable = std::chrono::duration_cast<T>(value);
      else variable = static_cast<T>(value);
      if constexpr (std::is_same_v<Parsed, std::int64_t>) return std::cmp_equal(+variable, value);
      else return variable == value;
    };
    flags_.push_back({std::move(name), std::move(help), static_cast<Parsed>(variable), set});
    return FlagOptions(flags_.back());
  }

  std::deque<detail::FlagDefinition> flags_;
  std::vector<std::function<std::string()>> checks_;
};

}  // namespace lockstep
