#include "storage/sqlite/store_walk.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "storage/sqlite/file_format.h"
#include "storage/sqlite/pack_format.h"
#include "storage/sqlite/page_source.h"
#include "storage/sqlite/schema.h"

namespace sqlite::inline lockstep_internal {

namespace {

using format::big_endian;
using format::Bytes;
using format::kUsable;
using format::take_sqlite_varint;

// What the pointer map says about a page (§1.8).
enum class PageUse : std::uint8_t { none = 0, root = 1, free = 2, first_overflow = 3, later_overflow = 4, child = 5 };

class StoreWalk {
 public:
  StoreWalk(Store& store, Connection& connection, std::uint64_t page_count, const StoredRowVisitor& visitor)
      : store_(store), pages_(store, connection), visitor_(visitor), uses_(page_count + 1), parents_(page_count + 1) {}

  // Without a bucket its rows are only checked.
  base::Status walk_table(std::uint64_t root, std::optional<Bucket> bucket) {
    bucket_ = bucket;
    last_id_.reset();
    last_row_.reset();
    leaf_depth_.reset();
    if (base::Status claimed = claim(root, PageUse::root, 0); !claimed) return claimed;
    return walk_page(root, 0);
  }

  // Checks the list of free pages (SQLite's file format, §1.5).
  base::Status walk_free_list() {
    if (base::Status read = pages_.read(1, page_); !read) return read;
    std::uint64_t left = big_endian(page_, 36, 4);
    for (std::uint64_t trunk = big_endian(page_, 32, 4); trunk != 0; trunk = big_endian(page_, 0, 4)) {
      if (base::Status claimed = claim(trunk, PageUse::free, 0); !claimed) return claimed;
      if (base::Status read = pages_.read(trunk, page_); !read) return read;
      const std::uint64_t count = big_endian(page_, 4, 4);
      for (std::uint64_t i = 0; i < count; ++i) {
        if (base::Status claimed = claim(big_endian(page_, 8 + 4 * i, 4), PageUse::free, 0); !claimed) return claimed;
      }
      left -= count + 1;
    }
    return left == 0 ? base::Status() : refuse(1, "has the wrong length of the free list");
  }

  // Call it after all pages have been claimed.
  base::Status check_pointer_maps() {
    std::uint64_t map = 0;
    for (std::uint64_t number = 2; number < uses_.size(); ++number) {
      if (number == pointer_map_of(number)) {
        map = number;
        if (base::Status read = pages_.read(map, page_); !read) return read;
      }
      if (is_reserved(number)) continue;
      if (uses_[number] == PageUse::none) return refuse(number, "is never used");
      const std::size_t at = 5 * (number - map - 1);
      if (static_cast<PageUse>(page_[at]) != uses_[number] || big_endian(page_, at + 1, 4) != parents_[number])
        return refuse(number, "has a wrong entry in the pointer map");
    }
    return {};
  }

 private:
  static constexpr std::size_t kDepthMax = 20;                                            // as in SQLite
  static constexpr std::uint64_t kLockPage = (std::uint64_t{1} << 30U) / kPageBytes + 1;  // §1.4

  static std::uint64_t pointer_map_of(std::uint64_t number) {
    const std::uint64_t map = (number - 2) / format::kPagesPerPointerMap * format::kPagesPerPointerMap + 2;
    return map == kLockPage ? map + 1 : map;
  }
  static bool is_reserved(std::uint64_t number) { return number == kLockPage || (number > 1 && number == pointer_map_of(number)); }

  base::Status refuse(std::uint64_t number, std::string_view what) const {
    return base::fail(base::Code::damaged,
                      store_.directory() + ": the integrity check failed (page " + std::to_string(number) + " " + std::string(what) + ")");
  }

  base::Status claim(std::uint64_t number, PageUse use, std::uint64_t parent) {
    if (number == 0 || number >= uses_.size() || is_reserved(number)) return refuse(number, "is referenced, but holds no data");
    if (uses_[number] != PageUse::none) return refuse(number, "is used twice");
    uses_[number] = use;
    parents_[number] = static_cast<std::uint32_t>(parent);
    return {};
  }

  // §1.6. The keys of an inner page lie between the rows of its children, so all IDs and keys rise in this order.
  base::Status walk_page(std::uint64_t number, std::size_t depth) {  // NOLINT(misc-no-recursion): at most kDepthMax deep
    if (depth == kDepthMax) return refuse(number, "is too deep in its tree");
    if (path_.size() == depth) path_.emplace_back(kPageBytes);
    if (base::Status read = pages_.read(number, std::span<char, kPageBytes>(path_[depth])); !read) return read;
    const Bytes page = Bytes(path_[depth]).first(kUsable);
    const std::size_t head = number == 1 ? kFileHeaderBytes : 0;
    const bool is_leaf = page[head] == format::kLeafPage;
    if (!is_leaf && page[head] != format::kInnerPage) return refuse(number, "is not a page of a table");
    const std::size_t count = big_endian(page, head + 3, 2);
    if (is_leaf) return walk_leaf(number, depth, page, head + 8, count);
    for (std::size_t i = 0; i <= count; ++i) {
      std::size_t at = i < count ? big_endian(page, head + 12 + 2 * i, 2) : head + 8;
      const std::uint64_t child = big_endian(page, at, 4);
      if (base::Status claimed = claim(child, PageUse::child, number); !claimed) return claimed;
      if (base::Status walked = walk_page(child, depth + 1); !walked) return walked;
      if (i == count) break;
      at += 4;
      const std::uint64_t key = take_sqlite_varint(page, at);
      if (key < last_id_) return refuse(number, "has a key out of order");
      last_id_ = key;
    }
    return {};
  }

  base::Status walk_leaf(std::uint64_t number, std::size_t depth, Bytes page, std::size_t pointers, std::size_t count) {
    if (leaf_depth_.value_or(depth) != depth) return refuse(number, "is a leaf at the wrong depth");
    leaf_depth_ = depth;
    for (std::size_t i = 0; i < count; ++i) {
      std::size_t at = big_endian(page, pointers + 2 * i, 2);
      const std::uint64_t size = take_sqlite_varint(page, at);
      const std::uint64_t id = take_sqlite_varint(page, at);
      if (id <= last_id_) return refuse(number, "has a row out of order");
      last_id_ = id;
      const std::size_t local = format::local_size(size);
      if (at + local > page.size()) return refuse(number, "has a row that does not fit");
      Bytes record = page.subspan(at, local);
      if (local < size) {
        large_.assign(record.data(), record.size());
        if (base::Status read = read_overflow(number, big_endian(page, at + local, 4), size); !read) return read;
        record = large_;
      }
      if (!bucket_) continue;
      const std::optional<format::StoredRow> row = format::parse_row(*bucket_, id, record);
      if (!row) return refuse(number, "has a row with the wrong columns");
      if (base::Status visited = row->is_pack ? walk_pack(number, row->row) : visitor_(row->row, row->is_reference); !visited)
        return visited;
      last_row_ = id;
    }
    return {};
  }

  base::Status walk_pack(std::uint64_t number, const RowView& stored) {
    for (PackReader pack(stored); !pack.is_at_end();) {
      const base::Result<RowView> row = pack.next();
      if (!row) return refuse(number, "has a malformed pack");
      if (row->id <= last_row_) return refuse(number, "has a pack out of order");
      if (base::Status visited = visitor_(*row, false); !visited) return visited;
    }
    return {};
  }

  // §1.7. Appends to large_ until it has `size` bytes.
  base::Status read_overflow(std::uint64_t parent, std::uint64_t next, std::uint64_t size) {
    for (PageUse use = PageUse::first_overflow; large_.size() < size; use = PageUse::later_overflow) {
      if (base::Status claimed = claim(next, use, parent); !claimed) return claimed;
      if (base::Status read = pages_.read(next, page_); !read) return read;
      large_.append(page_.data() + 4, std::min<std::uint64_t>(kUsable - 4, size - large_.size()));
      parent = next;
      next = big_endian(page_, 0, 4);
    }
    return {};
  }

  Store& store_;
  PageSource pages_;
  const StoredRowVisitor& visitor_;
  std::vector<PageUse> uses_;  // by page number
  std::vector<std::uint32_t> parents_;
  std::vector<std::vector<char>> path_;  // from the root down
  std::array<char, kPageBytes> page_{};  // any other one
  std::string large_;                    // a record with overflow pages

  // These fields describe the table that is being walked.
  std::optional<Bucket> bucket_;
  std::optional<std::uint64_t> last_id_;  // of a row or in an inner page
  std::optional<std::uint64_t> last_row_;
  std::optional<std::size_t> leaf_depth_;
};

base::Result<std::map<std::string, std::uint64_t>> root_pages(Connection& connection) {
  base::Result<Statement> tables = connection.prepare("SELECT name,rootpage FROM sqlite_master");
  if (!tables) return base::fail(tables.error());
  std::map<std::string, std::uint64_t> roots = {{"sqlite_master", 1}};
  for (;;) {
    const base::Result<bool> row = tables->step();
    if (!row) return base::fail(row.error());
    if (!*row) return roots;
    roots[std::string(tables->bytes(0))] = static_cast<std::uint64_t>(tables->integer(1));
  }
}

}  // namespace

base::Status walk_store(Store& store, Connection& connection, std::uint64_t page_count, const StoredRowVisitor& visitor) {
  base::Result<std::map<std::string, std::uint64_t>> roots = root_pages(connection);
  if (!roots) return base::fail(roots.error());
  StoreWalk walk(store, connection, page_count, visitor);
  base::Status status;
  for (int i = 0; i < kBucketCount && status; ++i) {
    const std::string name(table_name(static_cast<Bucket>(i)));
    status = walk.walk_table((*roots)[name], static_cast<Bucket>(i));
    roots->erase(name);
  }
  for (const auto& [name, root] : *roots) {
    if (status) status = walk.walk_table(root, std::nullopt);
  }
  if (status) status = walk.walk_free_list();
  if (status) status = walk.check_pointer_maps();
  return status;
}

}  // namespace sqlite
