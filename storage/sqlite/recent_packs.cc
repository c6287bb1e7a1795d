#include "storage/sqlite/recent_packs.h"

#include <algorithm>
#include <utility>

#include "core/base/prefetch.h"
#include "storage/sqlite/pack_format.h"

namespace sqlite::inline lockstep_internal {

namespace {

std::uint64_t cached_bytes(std::size_t pack_size) {
  constexpr std::uint64_t kIndexBytes = 48;
  return kIndexBytes + pack_size + pack_size / 8;
}

}  // namespace

RecentPacks::Packs::iterator RecentPacks::pack_of(std::uint64_t id) {
  if (packs_.empty() || id > packs_.rbegin()->first) return packs_.end();  // as for all new rows
  const auto pack = packs_.lower_bound(id);
  return pack->first - id <= pack->second.first_distance ? pack : packs_.end();
}

std::optional<std::string_view> RecentPacks::find(std::uint64_t id) {
  if (id <= found_id_ || id > found_pack_id_) {
    const auto pack = pack_of(id);
    if (pack == packs_.end()) return std::nullopt;
    pack->second.was_found = true;
    const std::string_view bytes(pack->second.bytes.get(), pack->second.size);
    base::prefetch(bytes);
    rest_ = PackReader({Bucket::key, pack->first, 0, 0, bytes});
    found_pack_id_ = pack->first;
  }

  // If anything is wrong with the pack, the caller reads it again and reports that.
  const base::Result<std::optional<RowView>> row = rest_.next_at_or_after(id);
  found_id_ = row && *row ? (*row)->id : found_pack_id_;
  return row && *row && (*row)->id == id ? std::optional((*row)->value) : std::nullopt;
}

void RecentPacks::keep(const RowView& stored) {
  const std::uint64_t first_distance = stored.id - PackReader(stored).next()->id;
  if (first_distance > UINT32_MAX || stored.value.size() > UINT16_MAX) return;  // this build writes no such pack
  const auto [pack, is_new] = packs_.try_emplace(stored.id);
  if (!is_new) return;
  pack->second = {std::make_unique_for_overwrite<char[]>(stored.value.size()),  // NOLINT(modernize-avoid-c-arrays)
                  static_cast<std::uint32_t>(first_distance), static_cast<std::uint16_t>(stored.value.size())};
  std::ranges::copy(stored.value, pack->second.bytes.get());
  bytes_ += cached_bytes(stored.value.size());
}

// If all packs have been found, an unlimited search would visit every one of them in a single turn.
void RecentPacks::evict_down_to(std::uint64_t bytes) {
  constexpr int kSparedPacksMax = 8;
  for (int spared = 0; bytes_ > bytes;) {
    auto pack = packs_.lower_bound(hand_);
    if (pack == packs_.end()) pack = packs_.begin();
    hand_ = pack->first + 1;
    if (std::exchange(pack->second.was_found, false) && spared++ < kSparedPacksMax) continue;
    erase(pack);
  }
}

void RecentPacks::forget(std::uint64_t id) {
  if (const auto pack = pack_of(id); pack != packs_.end()) erase(pack);
}

void RecentPacks::erase(Packs::iterator pack) {
  if (pack->first == found_pack_id_) found_pack_id_ = 0;
  bytes_ -= cached_bytes(pack->second.size);
  packs_.erase(pack);
}

}  // namespace sqlite
