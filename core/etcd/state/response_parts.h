// core/etcd/state/response_parts.h: a response that grows over many turns, in parts, so that nothing large is copied again and again.
//
// A message within it is written after its length, which is known only when all of it is there: it leaves a gap that is filled then.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace etcd {

class ResponseParts {
 public:
  static constexpr std::size_t kPartBytes = 1U << 20U;

  struct Gap {
    std::size_t part = 0;
    std::size_t begin = 0;  // size() when it was left
  };

  // What is appended to this comes next. Until the next call of anything here.
  std::string& out();
  std::size_t size() const { return before_last_ + parts_.back().size(); }

  Gap leave_gap();
  std::size_t size_behind(const Gap& gap) const { return size() - gap.begin; }
  // Requires: gaps that were left later are filled.
  void fill(const Gap& gap, std::string text);

  // All of it, in order; nothing is left. Small neighbours become one.
  std::vector<std::string> take();
  // Frees all of it. Requires: nothing is appended or filled afterwards.
  void drop() {
    *this = ResponseParts();
    is_dropped_ = true;
  }
  bool is_dropped() const { return is_dropped_; }

 private:
  std::vector<std::string> parts_ = {std::string()};  // the last one grows
  std::size_t before_last_ = 0;                       // bytes in the others
  bool is_dropped_ = false;
};

}  // namespace etcd
