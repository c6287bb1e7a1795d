// lockstep/table.h: the state of a service. Declare each part as a member of the service, with a name that never changes:
//
//   lockstep::Table<std::string, Account> accounts{this, "accounts"};
//
// Lockstep stores, hashes, replicates and backs up the rows. Keys stay in memory, and values are read from the disk when they are needed.
// encoding.h lists the types. Only handlers and gauges may use a table, and only handlers that are not const may change it.
#pragma once

#include <cstddef>
#include <functional>
#include <iterator>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>

#include "lockstep/context.h"
#include "lockstep/definition.h"
#include "lockstep/encoding.h"
#include "lockstep/text.h"

namespace lockstep {
namespace detail {

class RawTable {
 public:
  RawTable(const RawTable&) = delete;
  RawTable& operator=(const RawTable&) = delete;

 protected:
  RawTable(Service* service, TableDefinition definition);
  ~RawTable() = default;
  // Ends the process with a message if no handler is running.
  Rows& rows() const;

  template <typename T>
  void put_value(std::string_view key, const T& value) {
    rows().put(id_, key, encode(value, definition_.field_order));
  }
  template <typename T>
  T decoded(std::string_view bytes) const {
    T value{};
    if (!decode(bytes, value)) rows().on_undecodable(id_);
    return value;
  }
  template <typename T>
  std::optional<T> value_at(std::string_view key) const {
    const std::optional<std::string_view> bytes = rows().get(id_, key);
    return bytes ? std::optional<T>(decoded<T>(*bytes)) : std::nullopt;
  }

  Definition& definition_;
  const TableId id_;
};

// The keys in [first, end), in bytes. Without `end`, all from `first` on.
struct KeyRange {
  std::string first;
  std::optional<std::string> end;
  bool is_reversed = false;

  static KeyRange with_prefix(std::string prefix);
  // The key that follows `key` in the range's direction; after nullopt, the first one.
  std::optional<std::string> next(Rows& rows, TableId table, const std::optional<std::string>& key) const;
};

// The operations that Table, Set and Timers share. `Mapped` is void for a Set.
template <typename Key, typename Mapped>
class Ordered : protected RawTable {
  static_assert(Encodable<Key>,
                "a key must be an integer, a bool, an enum, a std::string, a std::chrono type, or a std::pair or std::tuple of these");

 public:
  // The elements of a scan are copies: keys of a Set, and otherwise pairs of key and value.
  using Element =
      typename std::conditional_t<std::is_void_v<Mapped>, std::type_identity<Key>, std::type_identity<std::pair<Key, Mapped>>>::type;

  // A handler may change the table during a scan. Each step finds the next key that exists at that moment.
  class Iterator {
   public:
    using value_type = Element;
    using difference_type = std::ptrdiff_t;

    Iterator(const Ordered& table, KeyRange range) : table_(&table), range_(std::move(range)) { ++*this; }
    Element operator*() const { return table_->element_at(*key_); }
    Iterator& operator++() {
      key_ = range_.next(table_->rows(), table_->id_, key_);
      return *this;
    }
    void operator++(int) { ++*this; }
    bool operator==(std::default_sentinel_t /*end*/) const { return !key_; }

   private:
    const Ordered* table_;
    KeyRange range_;
    std::optional<std::string> key_;
  };

  class Scan {
   public:
    Scan(const Ordered& table, KeyRange range) : table_(&table), range_(std::move(range)) {}
    Iterator begin() const { return {*table_, range_}; }
    std::default_sentinel_t end() const { return {}; }
    Scan reversed() const { return {*table_, {range_.first, range_.end, !range_.is_reversed}}; }
    std::optional<Element> first() const {
      const Iterator at = begin();
      return at == end() ? std::nullopt : std::optional<Element>(*at);
    }

   private:
    const Ordered* table_;
    KeyRange range_;
  };

  std::size_t size() const { return rows().size(id_); }
  bool empty() const { return size() == 0; }
  bool contains(const Key& key) const { return rows().contains(id_, encode(key)); }
  std::optional<Element> first() const { return all().first(); }
  std::optional<Element> last() const { return all().reversed().first(); }

  // Scans, in the order of the keys. A handler blocks its member while it runs, so stop after a few thousand rows.
  Iterator begin() const { return all().begin(); }
  std::default_sentinel_t end() const { return {}; }
  Scan all() const { return {*this, {}}; }
  Scan reversed() const { return all().reversed(); }
  Scan from(const Key& first_key) const { return {*this, {encode(first_key), std::nullopt}}; }
  // Without `end_key` itself.
  Scan range(const Key& first_key, const Key& end_key) const { return {*this, {encode(first_key), encode(end_key)}}; }
  // The strings that begin with this text, or the tuples that begin with these elements.
  template <typename... Parts>
  Scan with_prefix(const Parts&... parts) const {
    std::string prefix;
    if constexpr (std::is_same_v<Key, std::string>) {
      static_assert(sizeof...(Parts) == 1, "the prefix of a string is one string");
      (prefix.append(parts), ...);
    } else {
      static_assert(sizeof...(Parts) < std::tuple_size_v<Key>, "a prefix has fewer elements than the key");
      append_parts(prefix, std::index_sequence_for<Parts...>(), parts...);
    }
    return {*this, KeyRange::with_prefix(std::move(prefix))};
  }

 protected:
  Ordered(Service* service, std::string name)
      : RawTable(service, {std::move(name), bytes_text<Key>, std::is_void_v<Mapped> ? nullptr : bytes_text<Mapped>}) {}
  ~Ordered() = default;

 private:
  template <std::size_t... kAt, typename... Parts>
  static void append_parts(std::string& out, std::index_sequence<kAt...> /*positions*/, const Parts&... parts) {
    (Encoding<std::tuple_element_t<kAt, Key>>::append(out, parts, false), ...);
  }
  Element element_at(const std::string& key) const {
    if constexpr (std::is_void_v<Mapped>) return decoded<Key>(key);
    else return {decoded<Key>(key), value_at<Mapped>(key).value_or(Mapped{})};
  }
};

template <typename T>
constexpr bool check_value_type() {
  static_assert(Encodable<T> || ProtobufMessage<T>, "a value must be a protobuf message, or a type that could be a key");
  return true;
}

}  // namespace detail

// An ordered map.
template <typename Key, typename Mapped>
class Table final : public detail::Ordered<Key, Mapped> {
  static_assert(detail::check_value_type<Mapped>());

 public:
  Table(Service* service, std::string name) : detail::Ordered<Key, Mapped>(service, std::move(name)) {}

  // Returns a copy. To change a row, put() it again.
  std::optional<Mapped> get(const Key& key) const { return this->template value_at<Mapped>(detail::encode(key)); }
  void put(const Key& key, const Mapped& value) { this->put_value(detail::encode(key), value); }
  // Returns false if there was no such row.
  bool erase(const Key& key) { return this->rows().erase(this->id_, detail::encode(key)); }
};

// An ordered set. It never reads the disk.
template <typename Key>
class Set final : public detail::Ordered<Key, void> {
 public:
  Set(Service* service, std::string name) : detail::Ordered<Key, void>(service, std::move(name)) {}

  // These two return false if they changed nothing.
  bool insert(const Key& key) {
    if (this->contains(key)) return false;
    this->rows().put(this->id_, detail::encode(key), {});
    return true;
  }
  bool erase(const Key& key) { return this->rows().erase(this->id_, detail::encode(key)); }
  // Removes and returns the smallest key.
  std::optional<Key> pop_first() {
    std::optional<Key> key = this->first();
    if (key) erase(*key);
    return key;
  }
};

// A single value, such as a counter. It is `T{}` until it is set.
template <typename T>
class Value final : private detail::RawTable {
  static_assert(detail::check_value_type<T>());

 public:
  Value(Service* service, std::string name) : RawTable(service, {std::move(name), nullptr, detail::bytes_text<T>}) {}

  T get() const { return value_at<T>({}).value_or(T{}); }
  void set(const T& value) { put_value({}, value); }
};

// An ordered map from keys to deadlines. After a deadline the leader appends an entry to the log, and every member removes the timer and
// calls the handler. A timer is never early. It is late by at least a commit, so a write may find a timer that is past its deadline.
//
//   lockstep::Timers<std::uint64_t> timeouts{this, "timeouts", &Queue::on_timeout};
template <typename Key>
class Timers final : public detail::Ordered<Key, Time> {
 public:
  template <typename Owner, typename Handler>
  Timers(Owner* service, std::string name, Handler handler) : detail::Ordered<Key, Time>(service, std::move(name)) {
    constexpr bool kIsHandler = std::is_invocable_v<Handler, Owner&, Write&, const Key&>;
    static_assert(kIsHandler, "a timer's handler must be a member function `void name(lockstep::Write& at, const Key& key)`");
    if constexpr (kIsHandler) {
      static_assert(std::is_void_v<std::invoke_result_t<Handler, Owner&, Write&, const Key&>>, "a timer's handler must return void");
      this->definition_.tables[this->id_].on_timer = [this, service, handler](Write& at, std::string_view key) {
        std::invoke(handler, *service, at, this->template decoded<Key>(key));
      };
    }
  }

  std::optional<Time> get(const Key& key) const { return this->template value_at<Time>(detail::encode(key)); }
  // Replaces the key's earlier timer.
  void set(const Key& key, Time deadline) { this->rows().set_timer(this->id_, detail::encode(key), deadline); }
  // Returns false if the timer was not set, or has fired.
  bool cancel(const Key& key) { return this->rows().set_timer(this->id_, detail::encode(key), std::nullopt); }
};

}  // namespace lockstep
