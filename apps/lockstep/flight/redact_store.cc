// SQLite cannot do this: it would move rows, and leave their old bytes behind. Section numbers are those of SQLite's file format.
#include <algorithm>
#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "apps/lockstep/flight/redact_files.h"
#include "core/etcd/redaction/message.h"
#include "storage/sqlite/file_format.h"
#include "storage/sqlite/volume_format.h"

namespace lockstep {

namespace {

using Bytes = std::span<char>;
using etcd::redaction::Schema;
using sqlite::kPageBytes;
using sqlite::format::big_endian;
using sqlite::format::kUsable;
using sqlite::format::take_sqlite_varint;

bool ends_with_text(Bytes record) {
  std::size_t at = 0;
  std::uint64_t type = 0;
  for (const std::uint64_t end = take_sqlite_varint(record, at); at < std::min<std::uint64_t>(end, record.size());)
    type = take_sqlite_varint(record, at);
  return type > 12 && type % 2 == 1;
}

// Redacts the values that rows refer to, and zeroes the rest of the volumes.
class VolumeRedactor {
 public:
  VolumeRedactor(const StoreFiles& files, etcd::redaction::Placeholder& placeholder) : volumes_(files.volumes), placeholder_(placeholder) {}

  // `parts` hold one reference. Its checksums are zeroed, because they would confirm a guess of the value.
  bool redact(const std::vector<Bytes>& parts) {
    std::string stored;
    for (const Bytes part : parts) stored.append(part.data(), part.size());
    const base::Result<sqlite::BulkReference> reference = sqlite::parse_reference({.value = stored});
    if (!reference) return false;
    const auto volume = volumes_.find(reference->volume);
    if (volume != volumes_.end() && reference->offset + reference->size <= volume->second.size()) {
      const Bytes bulk = volume->second.subspan(reference->offset, reference->size);
      if (placeholder_.redacts_values()) redact_bulk(bulk);
      kept_[reference->volume][reference->offset] = reference->size;
    }
    std::size_t left = placeholder_.redacts_values() ? sqlite::BulkReference::kChecksumBytes : 0;
    for (Bytes part : parts) wipe(etcd::redaction::take_front(part, left));
    return true;
  }

  void wipe_garbage() {
    for (const auto& [number, file] : volumes_) {
      std::uint64_t end = 0;
      for (const auto& [offset, size] : kept_[number]) {
        if (offset > end) wipe(file.subspan(end, offset - end));
        end = std::max(end, offset + size);
      }
      wipe(file.subspan(end));
    }
  }

 private:
  // A bulk is one field: a tag, a length and the value. The length follows from the size, so damage in the bulk cannot hide the value.
  void redact_bulk(Bytes bulk) {
    std::size_t length_bytes = 1;
    while (bulk.size() > 1 + length_bytes && (bulk.size() - 1 - length_bytes) >> (7 * length_bytes) != 0) ++length_bytes;
    placeholder_.fill(etcd::redaction::Fill::plain, bulk.subspan(std::min(bulk.size(), 1 + length_bytes)));
  }

  const std::map<std::uint64_t, Bytes>& volumes_;
  etcd::redaction::Placeholder& placeholder_;
  std::map<std::uint64_t, std::map<std::uint64_t, std::uint64_t>> kept_;  // sizes, by volume and offset
};

// Where each column of a record begins, and where the last one ends (§2.1).
std::vector<std::uint64_t> column_bounds(Bytes record) {
  std::size_t at = 0;
  std::vector<std::uint64_t> bounds = {take_sqlite_varint(record, at)};
  while (at < std::min<std::uint64_t>(bounds.front(), record.size())) {
    bounds.push_back(bounds.back() + sqlite::format::column_size(take_sqlite_varint(record, at)));
  }
  return bounds;
}

// The frames of `db-wal` that form a valid checksum chain (§4.1).
class WalFrames {
 public:
  explicit WalFrames(Bytes file) : file_(file) {
    if (file.size() < kHeaderBytes) return;
    for (std::uint64_t sum = big_endian(file_, 24, 8); kHeaderBytes + (count_ + 1) * sqlite::kWalFrameBytes <= file.size();) {
      const Bytes one = frame(count_);
      sum = checksum(one, sum);
      if (big_endian(one, 8, 8) != big_endian(file_, 16, 8) || big_endian(one, 16, 8) != sum) break;
      ++count_;
      if (big_endian(one, 4, 4) != 0) committed_ = count_;
    }
  }
  std::size_t count() const { return count_; }
  std::size_t committed() const { return committed_; }
  std::uint64_t page_number(std::size_t i) const { return big_endian(frame(i), 0, 4); }
  Bytes page(std::size_t i) const { return frame(i).last(kPageBytes); }

  // Recomputes the checksums. Later frames keep only their page number, size and salts, which a start uses to truncate the file.
  void seal() const {
    std::uint64_t sum = big_endian(file_, 24, 8);
    for (std::size_t i = 0; kHeaderBytes + i * sqlite::kWalFrameBytes < file_.size(); ++i) {
      const Bytes one = frame(i);
      if (i >= count_) {
        wipe(one.subspan(std::min<std::size_t>(16, one.size())));
        continue;
      }
      sum = checksum(one, sum);
      for (std::size_t byte = 0; byte < 8; ++byte) one[16 + byte] = static_cast<char>(sum >> (56 - 8 * byte));
    }
  }

 private:
  static constexpr std::size_t kHeaderBytes = 32;

  Bytes frame(std::size_t i) const {
    const Bytes rest = file_.subspan(kHeaderBytes + i * sqlite::kWalFrameBytes);
    return rest.first(std::min(rest.size(), sqlite::kWalFrameBytes));
  }
  // Computes the checksum of a WAL frame (SQLite's file format, §4.2).
  std::uint64_t checksum(Bytes one, std::uint64_t before) const {
    std::array<std::uint32_t, 2> sums = {static_cast<std::uint32_t>(before >> 32U), static_cast<std::uint32_t>(before)};
    for (const Bytes part : {one.first(8), one.last(kPageBytes)}) {
      for (std::size_t i = 0; i < part.size() / 4; ++i) {
        const auto word = static_cast<std::uint32_t>(big_endian(part, 4 * i, 4));
        sums[i % 2] += ((file_[3] & 1) != 0 ? word : __builtin_bswap32(word)) + sums[1 - i % 2];
      }
    }
    return std::uint64_t{sums[0]} << 32U | sums[1];
  }

  Bytes file_;
  std::size_t count_ = 0;
  std::size_t committed_ = 0;
};

// Walks the newest copy of each page that is in use.
class PageWalk {
 public:
  // `pages` is indexed by page number. An element is empty if the page has no intact copy.
  PageWalk(std::vector<Bytes> pages, VolumeRedactor& volumes, etcd::redaction::Placeholder& placeholder)
      : pages_(std::move(pages)), is_visited_(pages_.size()), volumes_(volumes), placeholder_(placeholder) {}

  bool run() {
    for (std::uint64_t map = 2; map < pages_.size(); map += sqlite::format::kPagesPerPointerMap) visit(map);  // pointer maps (§1.8)
    for (Bytes trunk = visit(big_endian(pages_[1], 32, 4)); !trunk.empty(); trunk = visit(big_endian(trunk, 0, 4))) {  // §1.5
      wipe(trunk.subspan(std::min(kUsable, 8 + 4 * big_endian(trunk, 4, 4))));
    }
    for (to_visit_.push_back({1, Schema::none, true}); !to_visit_.empty();) {
      const Node node = to_visit_.back();
      to_visit_.pop_back();
      if (const Bytes page = visit(node.number); !page.empty() && !redact_page(page, node)) return false;
    }
    return true;
  }
  bool has_visited(std::uint64_t number, Bytes copy) const {
    return number < pages_.size() && is_visited_[number] && pages_[number].data() == copy.data();
  }

 private:
  struct Node {
    std::uint64_t number = 0;
    Schema schema = Schema::none;
    bool lists_tables = false;
  };

  // Returns an empty span if the page was already visited.
  Bytes visit(std::uint64_t number) {
    if (number >= pages_.size() || is_visited_[number] || pages_[number].empty()) return {};
    is_visited_[number] = true;
    return pages_[number].first(kUsable);
  }

  // Redacts a B-tree page (SQLite's file format, §1.6).
  bool redact_page(Bytes page, const Node& node) {
    const std::size_t head = node.number == 1 ? sqlite::kFileHeaderBytes : 0;
    const bool is_leaf = page[head] == sqlite::format::kLeafPage;
    if (!is_leaf && page[head] != sqlite::format::kInnerPage) return false;
    std::array<char, kUsable> kept{};
    const auto keep = [&](std::size_t begin, std::size_t end) {
      if (end <= kUsable) std::ranges::copy(page.subspan(begin, end - begin), kept.data() + begin);
      return end <= kUsable;
    };
    const std::size_t pointers = head + (is_leaf ? 8 : 12);
    const std::size_t count = big_endian(page, head + 3, 2);
    if (!keep(0, pointers + 2 * count)) return false;
    for (std::size_t before = 0, gap = big_endian(page, head + 1, 2); gap > before; before = gap, gap = big_endian(page, gap, 2))
      keep(gap, gap + 4);
    if (!is_leaf) to_visit_.push_back({big_endian(page, head + 8, 4), node.schema, node.lists_tables});
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t cell = big_endian(page, pointers + 2 * i, 2);
      std::size_t end = cell + 4;
      if (is_leaf) {
        end = redact_row(page, cell, node);
      } else {
        to_visit_.push_back({big_endian(page, cell, 4), node.schema, node.lists_tables});
        take_sqlite_varint(page, end);
      }
      if (!keep(cell, end)) return false;
    }
    std::ranges::copy(kept, page.begin());
    return true;
  }

  // Returns where its cell ends. The value is the last column of every table.
  std::size_t redact_row(Bytes page, std::size_t at, const Node& node) {
    std::uint64_t left = take_sqlite_varint(page, at);
    take_sqlite_varint(page, at);  // its id
    const std::uint64_t local = sqlite::format::local_size(left);
    if (at + local > kUsable) return SIZE_MAX;
    const Bytes record = page.subspan(at, local);
    const std::vector<std::uint64_t> bounds = column_bounds(record);
    if (bounds.size() < 2 || !std::ranges::is_sorted(bounds) || bounds[bounds.size() - 2] > local) return SIZE_MAX;
    if (node.lists_tables && bounds.size() == 6) {  // §2.6: the second column is the name, the fourth the root
      const std::string_view name(record.data() + bounds[1], bounds[2] - bounds[1]);
      const Schema schema = name == "key" ? Schema::key_row : name == "auth" ? Schema::auth_row : Schema::none;
      to_visit_.push_back({big_endian(record, bounds[3], bounds[4] - bounds[3]), schema});
    }
    std::vector<Bytes> parts = {record.subspan(bounds[bounds.size() - 2])};
    left -= local;
    const bool overflows = left > 0;
    for (Bytes more = visit(overflows ? big_endian(page, at + local, 4) : 0); !more.empty();
         more = visit(big_endian(more, 0, 4))) {  // §1.7
      Bytes rest = more.subspan(4);
      parts.push_back(etcd::redaction::take_front(rest, left));
      wipe(rest);
    }
    if (node.schema == Schema::key_row && ends_with_text(record)) {
      if (!volumes_.redact(parts)) return SIZE_MAX;
    } else {
      etcd::redaction::FieldRedactor value(placeholder_, node.schema);
      for (const Bytes part : parts) value.feed(part);
    }
    return at + local + (overflows ? 4 : 0);
  }

  std::vector<Bytes> pages_;
  std::vector<bool> is_visited_;
  VolumeRedactor& volumes_;
  etcd::redaction::Placeholder& placeholder_;
  std::vector<Node> to_visit_;
};

}  // namespace

base::Status redact_store(const StoreFiles& files, base::StoreGeneration generation, etcd::redaction::Placeholder& placeholder) {
  const Bytes db = files.db;
  const WalFrames frames(files.wal);
  const std::size_t db_pages = db.size() / kPageBytes;
  const auto in_db = [db](std::uint64_t number) { return db.subspan((number - 1) * kPageBytes, kPageBytes); };
  const auto as_page = [](Bytes page) { return sqlite::Page(std::as_writable_bytes(page)); };
  std::vector<Bytes> newest(db_pages + 2);
  std::vector<bool> was_sealed(db_pages + 1);
  for (std::uint64_t number = 1; number <= db_pages; ++number) {
    was_sealed[number] = sqlite::is_sealed(as_page(in_db(number)), {number}, generation);
    if (was_sealed[number]) newest[number] = in_db(number);
  }
  for (std::size_t i = 0; i < frames.committed(); ++i) {
    newest.resize(std::max<std::size_t>(newest.size(), frames.page_number(i) + 1));
    newest[frames.page_number(i)] = frames.page(i);
  }

  VolumeRedactor volumes(files, placeholder);
  PageWalk walk(std::move(newest), volumes, placeholder);
  if (!walk.run()) return base::fail(base::Code::damaged, "a page of the store has a valid checksum but cannot be parsed");

  for (std::uint64_t number = 1; number <= db_pages; ++number) {
    const Bytes page = in_db(number);
    if (!walk.has_visited(number, page)) wipe(page.subspan(number == 1 ? sqlite::kFileHeaderBytes : 0));
    if (was_sealed[number]) sqlite::seal(as_page(page), {number}, generation);
  }
  wipe(db.subspan(db_pages * kPageBytes));
  for (std::size_t i = 0; i < frames.count(); ++i) {
    if (!walk.has_visited(frames.page_number(i), frames.page(i))) wipe(frames.page(i));
  }
  frames.seal();
  volumes.wipe_garbage();
  return {};
}

}  // namespace lockstep
