#include "core/etcd/import/wal_reader.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include "core/api/etcd_files.pb.h"
#include "core/base/codec.h"
#include "core/base/varint.h"
#include "core/node/parse.h"
#include "io/disk.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::int64_t kMetadataRecord = 1;
constexpr std::int64_t kEntryRecord = 2;
constexpr std::int64_t kStateRecord = 3;
constexpr std::int64_t kCrcRecord = 4;
constexpr std::int64_t kSnapshotRecord = 5;

constexpr std::size_t kFrameHeaderBytes = 8;

std::unexpected<base::Error> bad_wal(std::string what) { return base::fail(base::Code::damaged, std::move(what)); }

// A frame is a length, a record of that length, and padding to a multiple of eight bytes.
std::uint64_t record_bytes_of(std::string_view frame) {
  return frame.size() < kFrameHeaderBytes ? 0 : base::ByteReader(frame).u64() & ((std::uint64_t{1} << 56U) - 1);
}

// Whether the length of the data inside the record agrees with the frame's. Otherwise a changed bit could make a frame swallow its
// successors and look torn.
bool has_consistent_length(std::string_view written, std::uint64_t record_bytes) {
  constexpr std::size_t kFieldHeadersBytesMax = 16;
  if (written.size() < kFieldHeadersBytesMax) return true;
  std::string_view rest = written;
  std::uint64_t last = 0;
  for (int i = 0; i < 6; ++i) last = base::take_varint(rest).value_or(0);  // three tags, the type, the CRC and that length
  return last <= record_bytes && record_bytes - last == written.size() - rest.size();
}

// Where the trailing zeros begin. They are most of a new file's 64 MB.
std::size_t written_bytes(std::string_view file) {
  static constexpr std::array<char, 4096> kZeros{};
  while (file.ends_with(std::string_view(kZeros.data(), kZeros.size()))) file.remove_suffix(kZeros.size());
  return file.find_last_not_of('\0') + 1;
}

// `written` is where the file's trailing zeros begin. etcd preallocates its files, and a sector reaches the disk as a whole.
bool is_torn(std::string_view file, std::size_t frame, std::size_t written) {
  const std::size_t record = frame + kFrameHeaderBytes;
  if (written <= record) return true;
  const std::uint64_t record_bytes = record_bytes_of(file.substr(frame));
  const std::size_t sectors_end = std::min(file.size(), (written + io::kSectorBytes - 1) / io::kSectorBytes * io::kSectorBytes);
  return sectors_end < record + record_bytes && has_consistent_length(file.substr(record, written - record), record_bytes);
}

// The key that an entry writes with the v2 API. Such a request has its ID and then its method, which no v3 request has.
std::optional<std::string> v2_key_of(std::string_view data) {
  constexpr char kIdTag = 0x08;
  constexpr char kMethodTag = 0x12;
  if (!data.starts_with(kIdTag)) return std::nullopt;
  data.remove_prefix(1);
  lockstep::etcd_files::V2Request request;
  if (!base::take_varint(data) || !data.starts_with(kMethodTag) || !node::parse(request, data)) return std::nullopt;
  const bool is_write = request.method() == "PUT" || request.method() == "POST";
  return is_write && request.path().starts_with("/1/") ? std::optional(request.path().substr(2)) : std::nullopt;
}

}  // namespace

base::Status EtcdWalReader::add_file(std::string_view file, bool is_last) {
  const std::size_t written = written_bytes(file);
  std::int64_t type = 0;
  std::string data;
  for (std::size_t frame = 0; frame < written;) {
    const std::uint64_t record_bytes = record_bytes_of(file.substr(frame));
    const bool is_whole = record_bytes > 0 && record_bytes <= file.size() - frame - kFrameHeaderBytes;
    if (!is_whole || !is_next_record(file.substr(frame + kFrameHeaderBytes, record_bytes), type, data)) {
      if (is_last && is_torn(file, frame, written)) break;
      return bad_wal("the record at offset " + std::to_string(frame) + " is corrupt");
    }
    if (base::Status added = add_record(type, data); !added)
      return bad_wal("the record at offset " + std::to_string(frame) + " " + added.error().detail);
    frame += kFrameHeaderBytes + (record_bytes + 7) / 8 * 8;
  }
  if (log_.identity.member == base::MemberId::none || log_.identity.cluster == base::ClusterId::none)
    return bad_wal("it has no member ID or no cluster ID");
  return {};
}

bool EtcdWalReader::is_next_record(std::string_view bytes, std::int64_t& type, std::string& data) {
  lockstep::etcd_files::Record record;
  // The CRC covers only the data, so a corrupt tag shows up as a missing or an unknown field.
  if (!node::parse(record, bytes) || !record.has_type() || !record.has_crc() || !record.unknown_fields().empty()) return false;
  if (!crc_ && record.type() != kCrcRecord) return false;
  base::Crc32c crc = crc_.value_or(base::Crc32c(record.crc()));
  crc.add(record.data());
  if (crc.value() != record.crc()) return false;
  crc_ = crc;
  type = record.type();
  data = std::move(*record.mutable_data());
  return true;
}

// Nor does the CRC cover the type, so each message is checked for the shape of its type.
base::Status EtcdWalReader::add_record(std::int64_t type, const std::string& data) {
  if (type == kEntryRecord) return add_entry(data);
  if (type == kCrcRecord && data.empty()) return {};
  if (lockstep::etcd_files::Metadata metadata;
      type == kMetadataRecord && node::parse(metadata, data) && metadata.unknown_fields().empty()) {
    const wal::Identity identity{base::ClusterId(metadata.cluster_id()), base::MemberId(metadata.member_id())};
    if (log_.identity != wal::Identity() && log_.identity != identity) return bad_wal("belongs to another member");
    log_.identity = identity;
    return {};
  }
  if (lockstep::etcd_files::HardState state; type == kStateRecord && node::parse(state, data)) {
    if (state.unknown_fields().field_count() > 1 || state.term() == 0 || state.term() > kEtcdCounterMax)
      return bad_wal("is not a Raft state");
    log_.term = std::max(log_.term, base::Term(state.term()));
    log_.committed = base::LogIndex(state.commit());
    return {};
  }
  if (lockstep::etcd_files::SnapshotRecord snapshot; type == kSnapshotRecord && node::parse(snapshot, data)) {
    log_.has_start |= base::EntryId{base::Term(snapshot.term()), base::LogIndex(snapshot.index())} == start_;
    return {};
  }
  return bad_wal("is not a valid record of type " + std::to_string(type));
}

// An entry replaces the one at its index, and all later ones (Raft §5.3).
base::Status EtcdWalReader::add_entry(const std::string& data) {
  lockstep::etcd_files::Entry entry;
  if (!node::parse(entry, data) || entry.type() > 1 || std::max(entry.term(), entry.index()) > kEtcdCounterMax)
    return bad_wal("is not a log entry");
  const base::EntryId id{base::Term(entry.term()), base::LogIndex(entry.index())};
  log_.term = std::max(log_.term, id.term);
  if (std::optional<std::string> key = v2_key_of(entry.data()); key && id.index > start_.index) log_.v2_key = std::move(*key);
  // The snapshot covers this entry, or came from a leader and replaced it.
  if (id.index <= start_.index || id.term < start_.term) {
    log_.entries.clear();
    log_.last = start_;
    return {};
  }
  if (id.index > log_.last.index.next())
    return bad_wal("has log index " + base::to_text(id.index) + ", but the log before it ends at " + base::to_text(log_.last.index));
  while (!log_.entries.empty() && log_.entries.back().id.index >= id.index) log_.entries.pop_back();
  log_.last = id;
  const bool is_member_change = entry.type() == 1;
  if (is_member_change || id.index > applied_) log_.entries.push_back({id, is_member_change, std::move(*entry.mutable_data())});
  return {};
}

}  // namespace etcd
