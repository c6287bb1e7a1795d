#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "apps/lockstep/flight/redact_files.h"
#include "core/base/codec.h"
#include "core/base/hash.h"
#include "core/etcd/redaction/message.h"
#include "storage/wal/batch.h"

namespace lockstep {

namespace {

constexpr std::size_t kChainOffset = 48;  // in a batch
constexpr std::uint8_t kEntryRecord = 1;
constexpr std::size_t kEntryKindOffset = 16;  // in that record

void put_word(std::span<char> at, std::uint64_t value) {
  std::string bytes;
  base::ByteWriter(bytes).u64(value);
  std::ranges::copy(bytes, at.begin());
}

void redact_records(std::span<char> records, etcd::redaction::Placeholder& placeholder) {
  base::ByteReader in({records.data(), records.size()});
  while (in.ok() && !in.at_end()) {
    const std::uint8_t kind = in.u8();
    const std::string_view body = in.bytes();
    if (kind != kEntryRecord || body.size() <= kEntryKindOffset) continue;
    if (static_cast<base::EntryKind>(body[kEntryKindOffset]) != base::EntryKind::command) continue;
    const std::span<char> record = records.subspan(static_cast<std::size_t>(body.data() - records.data()), body.size());
    etcd::redaction::FieldRedactor(placeholder, etcd::redaction::Schema::command).feed(record.subspan(kEntryKindOffset + 1));
  }
}

}  // namespace

void redact_segment(std::span<char> file, etcd::redaction::Placeholder& placeholder) {
  const std::string_view text(file.data(), file.size());
  if (file.size() < wal::kSectorBytes) return;
  const base::Result<wal::SegmentHeader> header = wal::decode_header(text.substr(0, wal::kSectorBytes));
  std::map<std::uint64_t, std::uint64_t> new_checksums;  // by the old ones
  for (std::size_t offset = wal::kSectorBytes; offset < file.size();) {
    const std::optional<wal::BatchView> batch = header ? wal::find_batch(text, offset, *header) : std::nullopt;
    const std::size_t kept = batch ? batch->bytes : 0;
    const std::span<char> place =
        file.subspan(offset, std::min(std::max(wal::round_up_to_sector(kept), wal::kSectorBytes), file.size() - offset));
    offset += place.size();
    wipe(place.subspan(kept));
    if (!batch) continue;
    redact_records(place.first(kept).subspan(wal::kBatchHeaderBytes), placeholder);
    if (const auto before = new_checksums.find(batch->place.chain); before != new_checksums.end())
      put_word(place.subspan(kChainOffset), before->second);
    const std::uint64_t checksum = base::hash64({place.data() + 8, kept - 8}, header->salt);
    put_word(place, checksum);
    new_checksums[batch->checksum] = checksum;
  }
}

}  // namespace lockstep
