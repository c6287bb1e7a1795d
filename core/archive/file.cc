#include "core/archive/file.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "core/base/assert.h"
#include "core/base/bytes.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/node/log/log_api.h"
#include "core/node/maintenance/corrupt_alarm.h"
#include "core/node/parse.h"
#include "core/replica/command.h"

namespace archive::inline lockstep_internal {

namespace {

constexpr std::string_view kMagic = "Lockstep archive\n";
constexpr std::size_t kPrefixBytes = kMagic.size() + sizeof(kFormatVersion);
constexpr std::size_t kLengthBytes = 4;
constexpr std::size_t kChecksumBytes = 8;
constexpr std::size_t kTrailerBytes = kLengthBytes + 6 * sizeof(std::uint64_t) + kChecksumBytes;

}  // namespace

bool is_same_cluster(const LogSource& one, const LogSource& other) {
  return one.application() == other.application() && one.cluster() == other.cluster();
}

bool is_same_source(const LogSource& one, const LogSource& other) {
  return is_same_cluster(one, other) && one.lineage() == other.lineage();
}

std::string source_text(const LogSource& source) {
  return base::escaped(source.application()) + ", cluster " + base::hex(source.cluster()) + ", lineage " + base::hex(source.lineage());
}

std::optional<base::LogIndex> reported_divergence(const LogEntry& entry) {
  if (entry.kind() != static_cast<std::uint32_t>(base::EntryKind::command)) return std::nullopt;
  const base::Result<replica::DecodedCommand> command = replica::decode_command(entry.data());
  return command ? node::reported_divergence(command->bytes) : std::nullopt;
}

bool FileName::operator<(const FileName& other) const {
  const auto order = [](const FileName& name) { return std::tuple(name.history, name.kind != Kind::base, name.index, name.last); };
  return order(*this) < order(other);
}

// Names sort like their numbers.
std::string to_text(const FileName& name) {
  const std::string numbers = base::format("-{:03}-{:014}", name.history, name.index.value());
  if (name.kind == FileName::Kind::base) return "base" + numbers;
  return "log" + numbers + (name.kind == FileName::Kind::log ? base::format("-{:014}", name.last.value()) : ".part");
}

std::optional<FileName> parse_file_name(std::string_view text) {
  constexpr std::uint64_t kIndexMax = std::uint64_t{1} << 62U;
  std::array<std::uint64_t, 3> numbers{};
  std::size_t dash = text.find('-');
  for (std::uint64_t& number : numbers) {
    if (dash == std::string_view::npos) break;
    number = base::leading_number<std::uint64_t>(text.substr(dash + 1)).value_or(0);
    dash = text.find('-', dash + 1);
  }
  const FileName::Kind log_kind = text.ends_with(".part") ? FileName::Kind::open_log : FileName::Kind::log;
  const FileName::Kind kind = text.starts_with("base") ? FileName::Kind::base : log_kind;
  const FileName name{kind, static_cast<std::uint32_t>(numbers[0]), base::LogIndex(numbers[1]), base::LogIndex(numbers[2])};
  const bool is_possible = numbers[0] > 0 && numbers[1] > 0 && std::max(numbers[1], numbers[2]) < kIndexMax;
  if (!is_possible || (kind == FileName::Kind::log && name.last < name.index)) return std::nullopt;
  // Only the exact spelling counts.
  return to_text(name) == text ? std::optional(name) : std::nullopt;
}

void Summary::add(const Batch& batch) {
  last = last.plus(static_cast<std::uint64_t>(batch.entries_size()));
  if (!batch.entries().empty()) {
    const LogEntry& newest = *batch.entries().rbegin();
    last_hash = node::entry_hash(base::Term(newest.term()), newest.data());
  }
  revision = std::max(revision, batch.applied().revision());
  if (first_time == base::WallTime()) first_time = {batch.received_at()};
  last_time = std::max(last_time, {batch.received_at()});
}

// --- writing ----------------------------------------------------------------------------------------

base::Result<FileWriter> FileWriter::create(io::Disk& disk, std::string name, const Header& header) {
  base::Result<std::unique_ptr<io::PageFile>> file = disk.open_page_file(name, io::Open::create);
  if (!file) return base::fail(file.error());
  base::Status begun = (*file)->truncate(0);
  FileWriter writer(disk, std::move(name), std::move(*file));
  std::string prefix(kMagic);
  base::ByteWriter(prefix).u32(kFormatVersion);
  if (begun) begun = writer.write(prefix);
  if (begun) begun = writer.append(header.SerializeAsString());
  if (!begun) return base::fail(begun.error());
  return writer;
}

base::Status FileWriter::write(std::string_view bytes) {
  return file_->write(std::exchange(size_, size_ + bytes.size()), base::as_bytes(bytes));
}

base::Status FileWriter::append(std::string_view record) {
  ASSERT(!record.empty());
  checksum_ = base::hash64(record, checksum_);
  std::string framed;
  base::ByteWriter out(framed);
  out.bytes(record);
  out.u64(checksum_);
  return write(framed);
}

base::Status FileWriter::move_to(std::string name) {
  if (base::Status synced = sync(); !synced) return synced;
  if (base::Status renamed = disk_->rename(name_, name); !renamed) return renamed;
  name_ = std::move(name);
  return disk_->sync_directory("");
}

base::Status FileWriter::seal(const Summary& summary, std::string name) {
  std::string trailer;
  base::ByteWriter out(trailer);
  out.u32(0);  // no record has this length
  out.u64(summary.last.value());
  out.u64(summary.last_hash);
  out.u64(static_cast<std::uint64_t>(summary.revision));
  out.u64(static_cast<std::uint64_t>(summary.first_time.nanoseconds));
  out.u64(static_cast<std::uint64_t>(summary.last_time.nanoseconds));
  out.u64(checksum_);
  out.u64(base::hash64(trailer));
  ASSERT(trailer.size() == kTrailerBytes);
  if (base::Status written = write(trailer); !written) return written;
  return move_to(std::move(name));
}

// --- reading ----------------------------------------------------------------------------------------

base::Result<FileReader> FileReader::open(io::Disk& disk, const FileName& name) {
  base::Result<std::unique_ptr<io::PageFile>> file = disk.open_page_file(to_text(name), io::Open::existing);
  if (!file) return base::fail(file.error());
  FileReader reader(name, std::move(*file));
  if (base::Status read = reader.read_header(); !read) return base::fail(read.error());
  return reader;
}

std::unexpected<base::Error> FileReader::damaged(const std::string& what) const {
  return base::fail(base::Code::damaged, "the file " + to_text(name_) + " " + what);
}

base::Status FileReader::read(std::uint64_t offset, std::uint64_t size, std::string& into) {
  if (offset + size > size_) return damaged("is truncated: it ends after " + std::to_string(size_) + " bytes");
  into.resize(size);
  const base::Result<std::size_t> count = file_->read(offset, base::as_writable_bytes(into));
  if (!count) return base::fail(base::Code::io, count.error().detail);
  if (*count < size) return base::fail(base::Code::io, "the file " + to_text(name_) + " has shrunk while it was read");
  return {};
}

base::Status FileReader::read_header() {
  const base::Result<std::uint64_t> size = file_->size();
  if (!size) return base::fail(size.error());
  size_ = *size;
  std::string bytes;
  if (base::Status prefix = read(0, kPrefixBytes, bytes); !prefix) return prefix;
  base::ByteReader in(bytes);
  if (in.raw(kMagic.size()) != kMagic) {
    return damaged("does not begin like a file of an archive; if it was compressed, encrypted or converted as text, copy the original");
  }
  if (const std::uint32_t version = in.u32(); version != kFormatVersion) {
    return base::fail(base::Code::invalid, base::format("the file {} has format version {}, but this release reads only version {}",
                                                        to_text(name_), version, kFormatVersion));
  }
  offset_ = kPrefixBytes;
  const base::Result<bool> has_header = read_record(bytes);
  if (!has_header) return base::fail(has_header.error());
  if (!*has_header || !node::parse(header_, bytes)) return damaged("has no header");
  if (header_.history() != name_.history || header_.index() != name_.index.value()) return damaged("has the content of another file");
  return {};
}

base::Result<Summary> FileReader::read_trailer() {
  return read_trailer(std::max(size_, offset_ + kTrailerBytes) - kTrailerBytes, std::nullopt);
}

base::Result<Summary> FileReader::read_trailer(std::uint64_t offset, std::optional<std::uint64_t> checksum) {
  std::string bytes;
  if (base::Status whole = read(offset, kTrailerBytes, bytes); !whole) return base::fail(whole.error());
  base::ByteReader in(bytes);
  in.u32();
  Summary summary;
  summary.last = base::LogIndex(in.u64());
  summary.last_hash = in.u64();
  summary.revision = static_cast<std::int64_t>(in.u64());
  summary.first_time.nanoseconds = static_cast<std::int64_t>(in.u64());
  summary.last_time.nanoseconds = static_cast<std::int64_t>(in.u64());
  const std::uint64_t of_records = in.u64();
  const bool is_intact = in.u64() == base::hash64(std::string_view(bytes).substr(0, kTrailerBytes - kChecksumBytes));
  if (!is_intact || of_records != checksum.value_or(of_records) || offset + kTrailerBytes != size_) {
    return damaged("is truncated, or is damaged at its end");
  }
  if (name_.kind != FileName::Kind::open_log && summary.last != name_.last) return damaged("has the content of another file");
  return summary;
}

base::Result<bool> FileReader::read_record(std::string& record) {
  if (base::Status whole = read(offset_, kLengthBytes, record); !whole) return base::fail(whole.error());
  const std::uint64_t length = base::ByteReader(record).u32();
  if (length == 0) {
    if (const base::Result<Summary> trailer = read_trailer(offset_, checksum_); !trailer) return base::fail(trailer.error());
    offset_ = size_;
    return false;
  }
  if (base::Status whole = read(offset_ + kLengthBytes, length + kChecksumBytes, record); !whole) return base::fail(whole.error());
  const std::uint64_t stored = base::ByteReader(std::string_view(record).substr(length)).u64();
  record.resize(length);
  if (stored != base::hash64(record, checksum_))
    return damaged("is damaged: the record at byte " + std::to_string(offset_) + " has a wrong checksum");
  checksum_ = stored;
  offset_ += kLengthBytes + length + kChecksumBytes;
  return true;
}

base::Result<bool> FileReader::next(std::string& record) {
  base::Result<bool> read = read_record(record);
  const bool is_torn = !read && read.error().code == base::Code::damaged && name_.kind == FileName::Kind::open_log;
  return is_torn ? false : read;
}

base::Result<bool> FileReader::next(Batch& batch) {
  std::string record;
  base::Result<bool> read = next(record);
  if (read && *read && !node::parse(batch, record)) return damaged("has a record that is no batch of entries");
  return read;
}

}  // namespace archive
