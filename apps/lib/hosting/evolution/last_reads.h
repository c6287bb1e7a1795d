// apps/lib/hosting/evolution/last_reads.h: the last row that the running handler has read in each table.
//
// It lies in memory that a child process shares with its parent, which can so name the row at which the child has crashed or hangs.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/service/schema.h"

namespace hosting::evolution::inline lockstep_internal {

class LastReads {
 public:
  // `schema` outlives it.
  explicit LastReads(const service::Schema& schema);
  LastReads(const LastReads&) = delete;
  LastReads& operator=(const LastReads&) = delete;
  ~LastReads();

  void add(service::TableId table, std::string_view key);
  void clear();
  // A line for each of the last few tables, the latest first, with the key as `dump` prints it.
  std::string text() const;

 private:
  struct Slot {
    std::uint64_t order = 0;  // 0: empty
    std::size_t key_size = 0;
    std::array<char, 1024> key{};  // its first bytes
  };

  const service::Schema& schema_;
  std::span<Slot> slots_;  // by table
  std::uint64_t count_ = 0;
};

}  // namespace hosting::evolution
