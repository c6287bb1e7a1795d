// io/results.h: a visitor for the results of a job, field by field (Job::visit_results).
//
// A recording stores each field, and a replay must produce the same values.
#pragma once

#include <cstdint>
#include <optional>

#include "core/base/result.h"

namespace io::inline lockstep_internal {

class ResultVisitor {
 public:
  virtual void visit(bool& found) = 0;
  virtual void visit(std::uint64_t& found) = 0;
  virtual void visit(base::Status& found) = 0;
  virtual void visit(base::Result<bool>& found) = 0;

  // Visits whether a value is present. If it returns true, the caller visits the value's fields.
  template <typename T>
  bool visit_presence(std::optional<T>& found) {
    bool is_there = found.has_value();
    visit(is_there);
    if (!is_there) found.reset();
    else if (!found) found.emplace();
    return is_there;
  }

 protected:
  ~ResultVisitor() = default;
};

}  // namespace io
