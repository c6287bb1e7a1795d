// core/node/lineage/claim.h: what a member says about its history when it calls a peer, and when two claims exclude each other.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"

namespace node::inline lockstep_internal {

// The origin of a history that began without data. That of any other is derived from the hash of its first state.
inline constexpr std::uint64_t kEmptyOrigin = 1;

struct LineageClaim {
  base::MemberId member = {};  // none: it has not opened its WAL yet
  std::uint64_t id = 0;        // 0: the member has not applied a lineage yet
  std::uint64_t origin = 0;    // 0: unknown
  // The member has never proposed its publication from this data directory.
  bool is_new = false;
  // The member's state has a publication of the other member. If that one is new, it has been given another data directory since.
  bool knows_other = false;

  friend bool operator==(const LineageClaim&, const LineageClaim&) = default;
};

// The value of the metadata (docs/formats/lineage.md).
std::string encode_claim(const LineageClaim& claim);
// Returns nullopt if the text is malformed, or its checksum is wrong.
std::optional<LineageClaim> decode_claim(std::string_view text);

// Why the two members belong to different histories, and what to do; nullopt if nothing shows that. The order does not matter.
std::optional<std::string> lineage_mismatch(const LineageClaim& first, const LineageClaim& second);

}  // namespace node
