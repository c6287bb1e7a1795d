#include "io/budget.h"

#include <string_view>

#include "core/base/assert.h"
#include "io/work_list.h"

namespace io::inline lockstep_internal {

namespace {

std::string_view name_of(Work kind) {
  switch (kind) {
    case Work::key_seen: return "key_seen";
    case Work::row_read: return "row_read";
    case Work::row_added: return "row_added";
    case Work::row_kept: return "row_kept";
    case Work::operation: return "operation";
    case Work::kilobyte: return "kilobyte";
    case Work::row_copied: return "row_copied";
    case Work::call_begun: return "call_begun";
    case Work::piece_parsed: return "piece_parsed";
    case Work::page_fetched: return "page_fetched";
    case Work::slice: return "slice";
  }
  ASSERT(false && "a kind outside the enumeration");
  return {};
}

}  // namespace

std::string to_text(const Budget& budget) {
  std::string text;
  const auto add = [&text](std::string_view name, std::uint64_t count) {
    text.append(text.empty() ? "" : ", ").append(name).append(" ").append(std::to_string(count));
  };
  for (std::size_t i = 0; i < kWorkCount; ++i) {
    if (budget.counts_[i] > 0) add(name_of(static_cast<Work>(i)), budget.counts_[i]);
  }
  for (const Budget::OwnCount& own : budget.own_) {
    if (own.count > 0) add(own.name, own.count);
  }
  return text;
}

}  // namespace io
