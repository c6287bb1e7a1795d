// core/service/request/shared_steps.h: the steps that cursors have taken in the current state, so that others at the same position need not.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "core/base/ids.h"
#include "core/service/answer.h"

namespace service::inline lockstep_internal {

class SharedSteps {
 public:
  using Key = std::tuple<std::size_t, std::string_view, std::string_view>;  // the method, the request and the caller
  struct Step {
    Answer answer;
    std::string next_request;
  };

  // Returns null if no cursor has taken that step at this index. The result is valid until the next call.
  const Step* find(base::LogIndex applied, const Key& key) {
    if (std::exchange(applied_, applied) != applied) {
      steps_.clear();
      bytes_ = 0;
    }
    const auto found = steps_.find(key);
    return found != steps_.end() ? &found->second : nullptr;
  }

  // Call it after find().
  void add(const Key& key, const Answer& answer, const std::string& next_request) {
    constexpr std::size_t kSharedBytesMax = 4U << 20U;
    const auto& [method, request, caller] = key;
    const std::size_t bytes = sizeof(Steps::value_type) + request.size() + caller.size() + answer.encoded().size() + next_request.size();
    if (bytes_ + bytes > kSharedBytesMax) return;
    bytes_ += bytes;
    steps_.emplace(Steps::key_type(key), Step{answer, next_request});
  }

  std::size_t cursor_count = 0;  // that are running

 private:
  struct Less {
    using is_transparent = void;  // NOLINT(readability-identifier-naming): the library's name
    bool operator()(const Key& one, const Key& other) const { return one < other; }
  };
  using Steps = std::map<std::tuple<std::size_t, std::string, std::string>, Step, Less>;

  base::LogIndex applied_;
  Steps steps_;
  std::size_t bytes_ = 0;
};

}  // namespace service
