// lockstep/scan.h: the iteration over a range of keys, which tables and indexes share. Only the members of Scan are public API.
#pragma once

#include <cstddef>
#include <iterator>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "lockstep/definition.h"
#include "lockstep/encoding.h"

namespace lockstep::detail {

// `table.get(key)->set_x(1)` would change only a copy. That copy is const, so the line does not compile. To change a row, keep the result in a
// variable, change that, and store it again.
template <typename T>
using Copy = const T;

// The encoded keys in [first, end). Without `end`, the range has no upper limit.
struct KeyRange {
  std::string first;
  std::optional<std::string> end;
  bool is_reversed = false;

  static KeyRange with_prefix(std::string prefix);
  // Returns the key that follows `key` in the range's direction, or the first key if `key` is nullopt.
  std::optional<std::string> next(Rows& rows, TableId table, const std::optional<std::string>& key) const;
};

// Returns the encoded prefix of all tuples that begin with these elements.
template <typename Tuple, std::size_t... kAt, typename... Parts>
std::string tuple_prefix(std::index_sequence<kAt...> /*positions*/, const Parts&... parts) {
  static_assert(sizeof...(Parts) < std::tuple_size_v<Tuple>, "a prefix has fewer elements than the key");
  std::string prefix;
  (Encoding<std::tuple_element_t<kAt, Tuple>>::append(prefix, parts, false), ...);
  return prefix;
}

// A range of rows that a `for` loop can iterate over. `Source` has next_key(range, key) and element_at(key).
template <typename Source, typename Element>
class Scan {
 public:
  // A handler may change the table during a scan. Each step finds the next key that exists at that moment.
  class Iterator {
   public:
    using value_type = Element;
    using difference_type = std::ptrdiff_t;

    Iterator(const Source& source, KeyRange range) : source_(&source), range_(std::move(range)) { ++*this; }
    Element operator*() const { return source_->element_at(*key_); }
    Iterator& operator++() {
      key_ = source_->next_key(range_, key_);
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t /*end*/) const { return !key_; }

   private:
    const Source* source_;
    KeyRange range_;
    std::optional<std::string> key_;
  };

  Scan(const Source& source, KeyRange range) : source_(&source), range_(std::move(range)) {}
  Iterator begin() const { return {*source_, range_}; }
  std::default_sentinel_t end() const { return {}; }
  Scan reversed() const { return {*source_, {range_.first, range_.end, !range_.is_reversed}}; }
  Copy<std::optional<Element>> first() const {
    const Iterator at = begin();
    return at == end() ? std::nullopt : std::optional<Element>(*at);
  }

 private:
  const Source* source_;
  KeyRange range_;
};

}  // namespace lockstep::detail
