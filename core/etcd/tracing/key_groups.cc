#include "core/etcd/tracing/key_groups.h"

#include "storage/mvcc/key_range.h"

namespace etcd::inline lockstep_internal {

GroupNames groups_of(std::string_view key) {
  GroupNames names;
  const std::string_view begin = key.substr(0, kGroupBytesMax);
  std::size_t at = begin.starts_with('/') ? begin.find('/', 1) : begin.find_first_of("/:.", 1);
  for (std::string_view& name : names) {
    if (at == std::string_view::npos) break;
    name = begin.substr(0, at + 1);
    at = begin.find(begin[at], at + 1);
  }
  return names;
}

std::string end_of_group(std::string_view name) {
  std::string end(name);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  if (end.empty()) return std::string(mvcc::kOpenEnd);
  end.back() = static_cast<char>(end.back() + 1);
  return end;
}

}  // namespace etcd
