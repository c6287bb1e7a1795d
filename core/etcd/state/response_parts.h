// core/etcd/state/response_parts.h: a buffer for a response that is built over many turns. It grows in parts, so that large data is never
// reallocated.
//
// A nested message is preceded by its length, which is known only at its end. So the writer leaves a gap, and fills it in afterwards.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/etcd/limits.h"

namespace etcd::inline lockstep_internal {

class ResponseParts {
 public:
  explicit ResponseParts(std::size_t part_bytes = Limits().response_part_bytes) : part_bytes_(part_bytes) {}
  void set_part_bytes(std::size_t bytes) { part_bytes_ = bytes; }

  struct Gap {
    std::size_t part = 0;
    std::size_t begin = 0;  // size() when it was left
  };

  // The string to append to. Valid until the next call on this object.
  std::string& out();
  std::size_t size() const { return before_last_ + parts_.back().size(); }

  Gap leave_gap();
  std::size_t size_behind(const Gap& gap) const { return size() - gap.begin; }
  // Requires: gaps that were left later are filled.
  void fill(const Gap& gap, std::string text);

  // Returns all parts in order, with small neighbours merged, and leaves the buffer empty.
  std::vector<std::string> take();
  void clear() { *this = ResponseParts(part_bytes_); }
  // Frees all of it. Requires: nothing is appended or filled afterwards.
  void drop() {
    clear();
    is_dropped_ = true;
  }
  bool is_dropped() const { return is_dropped_; }

 private:
  std::size_t part_bytes_;
  std::vector<std::string> parts_ = {std::string()};  // the last one grows
  std::size_t before_last_ = 0;                       // bytes in the others
  bool is_dropped_ = false;
};

}  // namespace etcd
