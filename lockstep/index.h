// lockstep/index.h: a second order of a table's rows, which every put() and erase() keeps up to date. Declare it after its table:
//
//   lockstep::Table<Id, Inode> inodes{this, "inodes"};
//   lockstep::Index<Id, Inode, std::string> by_owner{this, "by_owner", inodes, &Inode::owner, lockstep::since(2)};
//
// The function computes the *index key* from a row's value. If it returns an empty std::optional, the row is not in the index. If it
// throws, the write or the filling fails. Its results must never change. Add another index instead, and retire this one with drop().
//
// An index that a later release adds needs since() and a new version of the service. When the cluster reaches that version, a task fills
// the index from the existing rows. A handler that reads it meanwhile waits until it is complete.
#pragma once

#include <cstdint>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "lockstep/definition.h"
#include "lockstep/encoding.h"
#include "lockstep/scan.h"
#include "lockstep/table.h"
#include "lockstep/text.h"

namespace lockstep {

struct Since {
  std::uint32_t version = 1;
};
// Names the version of the service in which an index, a migration or idempotency keys are new, or from which a table is dropped.
constexpr Since since(std::uint32_t version) { return {version}; }

namespace detail {

class RawIndex : protected RawTable {
 protected:
  template <typename Key, typename Mapped>
  RawIndex(Service* service, TableDefinition entries, const Ordered<Key, Mapped>& table, IndexDefinition index)
      : RawTable(service, std::move(entries)), position_(definition_.indexes.size()) {
    add_index(static_cast<const RawTable*>(&table), std::move(index));
  }
  ~RawIndex() = default;

  std::optional<std::string> next_entry(const KeyRange& range, const std::optional<std::string>& entry) const;
  std::string_view row_value(std::string_view key) const;

 private:
  // `table` may not be constructed yet.
  void add_index(const void* table, IndexDefinition index);

  const std::size_t position_;  // in Definition::indexes
};

// The operations that Index and UniqueIndex share.
template <typename Key, typename Mapped, typename IndexKey, bool kIsUnique>
class BasicIndex : private RawIndex {
  static_assert(Encodable<IndexKey>, "an index key must have a type that could be the key of a table");

 public:
  // Scans yield copies of the table's rows, in the order of their index keys and then of their keys.
  using Element = std::pair<Key, Mapped>;
  using Scan = detail::Scan<BasicIndex, Element>;

  template <typename Function>
  BasicIndex(Service* service, std::string name, const Table<Key, Mapped>& table, Function key_of, Since first = {})
      : RawIndex(service, {.name = std::move(name), .key_text = bytes_text<Entry>, .key_shape = shape_of<Entry>}, table,
                 {.since = first.version, .is_unique = kIsUnique, .prefix_of = erase_type(std::move(key_of)), .key_in = key_in}) {}

  // Scans the rows with this index key. The overload with `first_key` omits the rows whose keys are less than `first_key`.
  Scan find(const IndexKey& index_key) const { return {*this, KeyRange::with_prefix(prefix(index_key))}; }
  Scan find(const IndexKey& index_key, const Key& first_key) const {
    return {*this, {prefix(index_key) + encode(first_key), KeyRange::with_prefix(prefix(index_key)).end}};
  }
  bool contains(const IndexKey& index_key) const { return find(index_key).begin() != end(); }

  typename Scan::Iterator begin() const { return all().begin(); }
  std::default_sentinel_t end() const { return {}; }
  Scan all() const { return {*this, {}}; }
  Scan from(const IndexKey& first) const { return {*this, {prefix(first), std::nullopt}}; }
  // Scans the rows whose index keys are at least `first` and less than `last`.
  Scan range(const IndexKey& first, const IndexKey& last) const { return {*this, {prefix(first), prefix(last)}}; }
  // Scans the rows whose index keys begin with these elements. The index key must be a pair or a tuple.
  template <typename... Parts>
  Scan with_prefix(const Parts&... parts) const {
    return {*this, KeyRange::with_prefix(tuple_prefix<IndexKey>(std::index_sequence_for<Parts...>(), parts...))};
  }

 private:
  friend typename Scan::Iterator;
  using Entry = std::pair<IndexKey, Key>;

  static std::string prefix(const IndexKey& index_key) {
    std::string bytes;
    if constexpr (Encodable<IndexKey>) Encoding<IndexKey>::append(bytes, index_key, false);
    return bytes;
  }

  static std::string key_in(std::string_view entry) {
    Entry parts{};
    return decode(entry, parts) ? encode(parts.second) : std::string();
  }

  template <typename Function>
  static constexpr bool gives_index_key() {
    if constexpr (!std::is_invocable_v<const Function&, const Mapped&>) return false;
    else return std::is_constructible_v<std::optional<IndexKey>, std::invoke_result_t<const Function&, const Mapped&>>;
  }

  template <typename Function>
  static std::function<std::optional<std::string>(std::string_view)> erase_type(Function key_of) {
    static_assert(gives_index_key<Function>(), "an index's function must take a row's value, and return the index key or an optional one");
    return [key_of](std::string_view bytes) {
      std::optional<std::string> result;
      if constexpr (gives_index_key<Function>()) {
        Mapped value{};
        if (!decode(bytes, value)) return result;
        if (const std::optional<IndexKey> index_key(std::invoke(key_of, std::as_const(value))); index_key) result = prefix(*index_key);
      }
      return result;
    };
  }

  std::optional<std::string> next_key(const KeyRange& range, const std::optional<std::string>& key) const { return next_entry(range, key); }
  Element element_at(const std::string& entry) const {
    Key key = decoded<Entry>(entry).second;
    Mapped value = decoded<Mapped>(row_value(encode(key)));
    return {std::move(key), std::move(value)};
  }
};

}  // namespace detail

template <typename Key, typename Mapped, typename IndexKey>
class Index final : public detail::BasicIndex<Key, Mapped, IndexKey, false> {
 public:
  using detail::BasicIndex<Key, Mapped, IndexKey, false>::BasicIndex;
};

// An index that allows one row for each index key. A write fails with ALREADY_EXISTS if it gives a row an index key that another row has.
// Such a write also waits while the index is being filled. Rows that were duplicates before the index existed stay so until a write changes
// them, and the leader logs a warning about them.
template <typename Key, typename Mapped, typename IndexKey>
class UniqueIndex final : public detail::BasicIndex<Key, Mapped, IndexKey, true> {
 public:
  using detail::BasicIndex<Key, Mapped, IndexKey, true>::BasicIndex;

  // Returns the row with this index key, or nullopt. If there are duplicates, it returns the row with the smallest key.
  detail::Copy<std::optional<std::pair<Key, Mapped>>> get(const IndexKey& index_key) const { return this->find(index_key).first(); }
};

}  // namespace lockstep
