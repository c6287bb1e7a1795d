#include "core/etcd/backup/records_hash.h"

#include <algorithm>
#include <iterator>

#include "core/base/assert.h"

namespace etcd::inline lockstep_internal {

namespace {
// Members that hold the same may differ in these.
constexpr std::string_view kLeftOut[] = {"consistent_index", "storageVersion", "term"};
}  // namespace

void RecordsHash::begin_bucket(std::string_view name) {
  sum_.add(name);
  is_meta_ = name == "meta";
}

void RecordsHash::add(std::string_view key, std::string_view value, std::size_t value_bytes) {
  ASSERT(value.size() == value_bytes);
  if (is_meta_ && std::find(std::begin(kLeftOut), std::end(kLeftOut), key) != std::end(kLeftOut)) return;
  sum_.add(key);
  sum_.add(value);
}

}  // namespace etcd
