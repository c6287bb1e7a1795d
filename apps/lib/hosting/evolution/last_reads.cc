#include "apps/lib/hosting/evolution/last_reads.h"

#include <sys/mman.h>

#include <algorithm>
#include <map>
#include <vector>

#include "core/base/assert.h"
#include "core/service/inspect/catalog.h"
#include "core/service/inspect/row_json.h"

namespace hosting::evolution::inline lockstep_internal {

LastReads::LastReads(const service::Schema& schema) : schema_(schema) {
  const std::size_t count = schema.table_names().size();
  void* const memory = ::mmap(nullptr, count * sizeof(Slot), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  ASSERT(memory != MAP_FAILED);
  slots_ = {static_cast<Slot*>(memory), count};
}

LastReads::~LastReads() { ::munmap(slots_.data(), slots_.size_bytes()); }

void LastReads::add(service::TableId table, std::string_view key) {
  Slot& slot = slots_[table];
  slot.order = ++count_;
  slot.key_size = key.size();
  key.copy(slot.key.data(), slot.key.size());
}

void LastReads::clear() {
  for (Slot& slot : slots_) slot.order = 0;
}

std::string LastReads::text() const {
  constexpr std::size_t kShownTablesMax = 4;
  const std::vector<service::TableInfo> catalog = service::catalog_of(schema_);
  std::map<std::uint64_t, std::string> lines;
  for (service::TableId id = 0; id < slots_.size(); ++id) {
    const Slot& slot = slots_[id];
    if (slot.order == 0 || service::is_internal_table(catalog[id].name) || catalog[id].kind == service::TableKind::index) continue;
    std::string& line = lines[slot.order] = R"(  last read: {"table":")" + catalog[id].name + "\"";
    service::append_json_member(line, "key", catalog[id].key, {slot.key.data(), std::min(slot.key_size, slot.key.size())});
    line += slot.key_size > slot.key.size() ? "} (the key is longer)\n" : "}\n";
    if (lines.size() > kShownTablesMax) lines.erase(lines.begin());
  }
  std::string text;
  for (const auto& [order, line] : lines) text.insert(0, line);
  return text;
}

}  // namespace hosting::evolution
