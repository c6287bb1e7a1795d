#include "storage/mvcc/row_checksums.h"

#include <array>
#include <cstring>
#include <iterator>

#include "core/base/assert.h"
#include "core/base/varint.h"
#include "storage/mvcc/row_key.h"

namespace mvcc::inline lockstep_internal {

void RowChecksums::Block::append(const Entry& entry) {
  ASSERT(entry.row > last_row);
  ASSERT(entry.revision >= last_revision);
  std::array<char, 4 * base::kVarintBytesMax> packed{};
  char* end = base::put_varint(packed.data(), entry.row.value() - last_row.value());
  end = base::put_varint(end, entry.revision.value() - last_revision.value());
  end = base::put_varint(end, entry.part.size);
  std::memcpy(end, &entry.part.crc, sizeof entry.part.crc);
  bytes.append(packed.data(), static_cast<std::size_t>(end - packed.data()) + sizeof entry.part.crc);
  ++count;
  last_row = entry.row;
  last_revision = entry.revision;
  whole.reset();
}

std::vector<RowChecksums::Entry> RowChecksums::Block::entries() const {
  std::vector<Entry> all;
  all.reserve(count);
  Entry entry;
  for (const char* at = bytes.data(); all.size() < count; at += sizeof entry.part.crc) {
    entry.row = entry.row.plus(base::read_varint(at));
    entry.revision = entry.revision.plus(base::read_varint(at));
    entry.part.size = base::read_varint(at);
    std::memcpy(&entry.part.crc, at, sizeof entry.part.crc);
    all.push_back(entry);
  }
  return all;
}

void RowChecksums::add(const sqlite::RowView& row) {
  constexpr std::size_t kUsualEntryBytes = 9;
  const RowKey key(row.main, row.sub);
  base::Crc32c crc;
  crc.add(key.bytes());
  const std::uint64_t size = row.value.size() + row.omitted_bytes;
  if (row.omitted_bytes > 0) crc.add_checksum(row.whole_crc, size);
  else crc.add(row.value);
  auto last = blocks_.end();
  if (blocks_.empty() || (--last)->second.count >= block_size_) {
    last = blocks_.emplace_hint(blocks_.end(), RowId(row.id), Block());
    last->second.bytes.reserve(block_size_ * kUsualEntryBytes);
  }
  Block& block = last->second;
  block.append({RowId(row.id), revision_from(row.main), {crc.value(), key.bytes().size() + size}});
  if (block.count == block_size_) block.bytes.shrink_to_fit();
}

std::vector<RowChecksums::Entry> RowChecksums::block_from(RowId first) const {
  auto block = blocks_.upper_bound(first);
  if (block != blocks_.begin() && std::prev(block)->second.last_row >= first) --block;
  if (block == blocks_.end()) return {};
  std::vector<Entry> entries = block->second.entries();
  std::erase_if(entries, [first](const Entry& entry) { return entry.row < first; });
  return entries;
}

std::uint64_t RowChecksums::compact_block(Pass& pass, RowId first_removed, const std::function<RowFate(RowId)>& fate) {
  ASSERT(!pass.is_done);
  const auto found = blocks_.lower_bound(pass.next);
  pass.is_done = found == blocks_.end() || std::next(found) == blocks_.end() || found->second.last_revision > pass.revision;
  if (found == blocks_.end()) return 1;
  Block& block = found->second;
  pass.next = block.last_row.next();
  const bool is_kept_whole = block.last_row < first_removed && block.last_revision <= pass.revision;
  const std::uint64_t cost = is_kept_whole && block.whole ? 1 : block.count;
  if (is_kept_whole) {
    if (!block.whole) {
      base::Crc32c crc;
      std::uint64_t size = 0;
      for (const Entry& entry : block.entries()) {
        crc.add_checksum(entry.part.crc, entry.part.size);
        size += entry.part.size;
      }
      block.whole = {crc.value(), size};
    }
    pass.crc.add_checksum(block.whole->crc, block.whole->size);
    return cost;
  }
  std::vector<Entry> kept;
  for (const Entry& entry : block.entries()) {
    const RowFate its = fate(entry.row);
    if (entry.revision <= pass.revision && its != RowFate::removed) pass.crc.add_checksum(entry.part.crc, entry.part.size);
    if (its == RowFate::kept) kept.push_back(entry);
  }
  replace(found, kept);
  return cost;
}

// The rows join the previous block if they fit, so that sparse blocks do not accumulate.
void RowChecksums::replace(Blocks::iterator block, const std::vector<Entry>& kept) {
  const bool joins = block != blocks_.begin() && std::prev(block)->second.count + kept.size() <= block_size_;
  block->second = Block();
  Block& target = (joins ? std::prev(block) : block)->second;
  for (const Entry& entry : kept) target.append(entry);
  target.bytes.shrink_to_fit();
  if (block->second.count == 0) blocks_.erase(block);
}

}  // namespace mvcc
