// core/service/state/change_history.h: remembers a hash of each recent change, so that members can find the entry and the table where they began to differ.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/service/batch_limits.h"
#include "core/service/schema.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

class ChangeHistory {
 public:
  static constexpr std::uint16_t kNoMethod = UINT16_MAX;

  // `limits` outlives it.
  explicit ChangeHistory(const Limits& limits) : limits_(limits) {}

  // `method` is a position in the definition's methods. Call it in the order of the log.
  void add(base::LogIndex entry, std::uint16_t method, TableId table, std::uint64_t hash);
  // Forgets everything. The next change belongs to an entry after `applied`.
  void restart(base::LogIndex applied);
  // Serializes some of the changes that follow the entry `after`. `applied` is the newest entry.
  std::string excerpt(base::LogIndex after, base::LogIndex applied, const Schema& schema, const Tables& tables) const;

 private:
  struct Change {
    base::LogIndex entry;
    std::uint32_t hash;
    std::uint16_t method;
    std::uint16_t table;
  };

  const Limits& limits_;
  std::deque<Change> changes_;
  base::LogIndex forgotten_;  // it has all changes of the entries after this one
};

struct Divergence {
  base::LogIndex entry;
  std::string method;  // empty for a timer
  std::string table;
};

struct ExcerptComparison {
  std::optional<Divergence> first;  // the first difference in the entries that both excerpts cover
  base::LogIndex compared_to;       // the last of those entries; 0 if an excerpt is malformed
};
ExcerptComparison compare_excerpts(std::string_view left, std::string_view right);

}  // namespace service
