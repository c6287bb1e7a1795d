// storage/sqlite/volume_format.h: what the database holds of a row whose bulk is in a volume (docs/formats/store.md, "Volumes").
//
// The *bulk* is the part of a row's value that a start does not need, and the *outline* is the rest. A volume contains only bulks, without
// any framing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/hash.h"
#include "core/base/result.h"
#include "storage/sqlite/backend.h"

namespace sqlite::inline lockstep_internal {

struct BulkReference {
  static constexpr std::size_t kChecksumBytes = 20;  // `hash` and `crc`, which come first

  base::Hash128 hash;        // the hash of the whole row
  std::uint32_t crc = 0;     // CRC-32C of the whole value
  std::uint64_t volume = 0;  // from 1
  std::uint64_t offset = 0;  // the offset of the bulk in the volume
  std::uint64_t size = 0;
  std::string_view head;  // the outline before the bulk
  std::string_view tail;  // and after it; a parsed reference has the two next to each other
};

void append_reference(std::string& out, const BulkReference& reference);
// The views point into `stored.value`. Fails as `damaged` unless append_reference() could have written it.
base::Result<BulkReference> parse_reference(const RowView& stored);

// The row without its bulk. Requires: `reference` was parsed from `stored`.
RowView outline_of(const RowView& stored, const BulkReference& reference);

std::string volume_name(std::uint64_t number);
// Returns nullopt for the name of any other file.
std::optional<std::uint64_t> volume_number(std::string_view name);

}  // namespace sqlite
