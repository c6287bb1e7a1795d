// lockstep/table.h: the state of a service. Declare each part as a member of the service, with a name that never changes:
//
//   lockstep::Table<std::string, Account> accounts{this, "accounts"};
//
// Lockstep stores, hashes, replicates and backs up the rows. Keys stay in memory, and values are read from the disk unless they are cached.
// encoding.h lists the types. Only handlers and gauges may use a table, and only handlers that are not const may change it.
#pragma once

#include <cstddef>
#include <cstdint>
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
#include "lockstep/scan.h"
#include "lockstep/text.h"

namespace lockstep {
namespace detail {

// While this object exists, its thread runs a user's function that is not a handler. Using a table then throws an exception.
struct OutsideHandlers {
  OutsideHandlers();
  OutsideHandlers(const OutsideHandlers&) = delete;
  OutsideHandlers& operator=(const OutsideHandlers&) = delete;
  ~OutsideHandlers();
};

// Ends the process with a message about the user's object if no handler is running.
Rows& running_rows(const Definition& definition, const char* kind, const std::string& name);

// These two functions need a running handler (index.cc). Returns whether writes maintain the index.
bool is_index_in_use(const Definition& definition, const IndexDefinition& index);
// Call it before a row of the table changes. nullopt erases the row.
enum class Uniqueness : std::uint8_t { checked, unchecked };
void update_indexes(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value,
                    Uniqueness uniqueness = Uniqueness::checked);

class RawTable {
 public:
  RawTable(const RawTable&) = delete;
  RawTable& operator=(const RawTable&) = delete;

 protected:
  RawTable(Service* service, TableDefinition definition);
  ~RawTable() = default;
  Rows& rows() const;
  void on_undecodable() const;
  const Write& writer() const { return *rows().at; }

  // These three functions take care of indexes and migrations.
  std::optional<std::string_view> get_row(std::string_view key) const;
  void put_row(std::string_view key, std::string_view value);
  bool erase_row(std::string_view key);
  // nullopt cancels the timer. Returns whether it was set before.
  bool set_timer(std::string_view key, std::optional<Time> deadline);

  template <typename T>
  void put_value(std::string_view key, const T& value) {
    put_row(key, encode(value, definition_.run.field_order));
  }
  template <typename T>
  T decoded(std::string_view bytes) const {
    T value{};
    if (!decode(bytes, value)) on_undecodable();
    return value;
  }
  template <typename T>
  std::optional<T> value_at(std::string_view key) const {
    const std::optional<std::string_view> bytes = get_row(key);
    return bytes ? std::optional<T>(decoded<T>(*bytes)) : std::nullopt;
  }

  Definition& definition_;
  const TableId id_;

 private:
  void follow_change(Rows& all, std::string_view key, std::optional<std::string_view> value) const;
};

class RawIndex;
struct TableAccess;

// The operations that Table, Set, Timers and Tasks share. `Mapped` is void for a Set and for Tasks.
template <typename Key, typename Mapped>
class Ordered : protected RawTable {
  static_assert(Encodable<Key>,
                "a key must be an integer, a bool, an enum, a std::string, a std::chrono type, or a std::pair or std::tuple of these");

 public:
  // The elements of a scan are copies: keys of a Set, and otherwise pairs of key and value.
  using Element =
      typename std::conditional_t<std::is_void_v<Mapped>, std::type_identity<Key>, std::type_identity<std::pair<Key, Mapped>>>::type;

  using Scan = detail::Scan<Ordered, Element>;
  using Iterator = typename Scan::Iterator;

  std::size_t size() const { return rows().size(id_); }
  bool empty() const { return size() == 0; }
  bool contains(const Key& key) const { return rows().contains(id_, encode(key)); }
  Copy<std::optional<Element>> first() const { return all().first(); }
  Copy<std::optional<Element>> last() const { return all().reversed().first(); }

  // A scan visits the rows in the order of their keys. A handler blocks its member while it runs, so stop after a few thousand rows,
  // or make it a long read.
  Iterator begin() const { return all().begin(); }
  std::default_sentinel_t end() const { return {}; }
  Scan all() const { return {*this, {}}; }
  Scan reversed() const { return all().reversed(); }
  Scan from(const Key& first_key) const { return {*this, {encode(first_key), std::nullopt}}; }
  // Scans the rows whose keys are at least `first_key` and less than `end_key`.
  Scan range(const Key& first_key, const Key& end_key) const { return {*this, {encode(first_key), encode(end_key)}}; }
  // Scans the rows whose string keys begin with this text, or whose tuple keys begin with these elements.
  template <typename... Parts>
  Scan with_prefix(const Parts&... parts) const {
    std::string prefix;
    if constexpr (std::is_same_v<Key, std::string>) {
      static_assert(sizeof...(Parts) == 1, "the prefix of a string is one string");
      (prefix.append(parts), ...);
    } else {
      prefix = tuple_prefix<Key>(std::index_sequence_for<Parts...>(), parts...);
    }
    return {*this, KeyRange::with_prefix(std::move(prefix))};
  }

 protected:
  Ordered(Service* service, std::string name)
      : RawTable(service, {.name = std::move(name),
                           .key_text = bytes_text<Key>,
                           .value_text = std::is_void_v<Mapped> ? nullptr : bytes_text<Mapped>,
                           .key_shape = shape_of<Key>,
                           .value_shape = shape_of<Mapped>}) {}
  ~Ordered() = default;

 private:
  friend Iterator;
  friend class RawIndex;
  friend struct TableAccess;

  std::optional<std::string> next_key(const KeyRange& range, const std::optional<std::string>& key) const {
    return range.next(rows(), id_, key);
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

  // Returns a copy of the row's value, or nullopt if there is no such row. To change a row, put() it again.
  detail::Copy<std::optional<Mapped>> get(const Key& key) const { return this->template value_at<Mapped>(detail::encode(key)); }
  // Adds a row, or replaces the value of an existing one. It also updates the table's indexes.
  void put(const Key& key, const Mapped& value) { this->put_value(detail::encode(key), value); }
  // Removes a row. Returns false if there was no such row.
  bool erase(const Key& key) { return this->erase_row(detail::encode(key)); }
};

// An ordered set. It never reads the disk.
template <typename Key>
class Set final : public detail::Ordered<Key, void> {
 public:
  Set(Service* service, std::string name) : detail::Ordered<Key, void>(service, std::move(name)) {}

  // insert() and erase() return false if they changed nothing.
  bool insert(const Key& key) {
    if (this->contains(key)) return false;
    this->put_row(detail::encode(key), {});
    return true;
  }
  bool erase(const Key& key) { return this->erase_row(detail::encode(key)); }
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
  Value(Service* service, std::string name)
      : RawTable(service, {.name = std::move(name), .value_text = detail::bytes_text<T>, .value_shape = detail::shape_of<T>}) {}

  detail::Copy<T> get() const { return value_at<T>({}).value_or(T{}); }
  void set(const T& value) { put_value({}, value); }
};

// An ordered map from keys to deadlines. After a deadline the leader removes the timer and calls the handler, and the log carries
// those changes. A timer is never early. It is late by at least a commit, so a write may find a timer that is past its deadline.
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
      this->definition_.tables[this->id_].handler_address = detail::address_of(handler);
      this->definition_.tables[this->id_].on_timer = [this, service, handler](Write& at, std::string_view key) {
        std::invoke(handler, *service, at, this->template decoded<Key>(key));
      };
    }
  }

  // Returns the deadline of the key's timer, or nullopt if the timer is not set.
  std::optional<Time> get(const Key& key) const { return this->template value_at<Time>(detail::encode(key)); }
  // Sets a timer for the key, and replaces any earlier timer of that key.
  void set(const Key& key, Time deadline) { this->set_timer(detail::encode(key), deadline); }
  // Cancels the key's timer. Returns false if the timer was not set, or has fired.
  bool cancel(const Key& key) { return this->set_timer(detail::encode(key), std::nullopt); }
};

// A set of keys for which long work is under way, such as deleting a directory. The leader runs the handler again and
// again, until it returns Step::done. Each step is atomic, and should use a few hundred rows at most. It keeps its progress in the tables.
// The tasks take turns, and the leader paces them so that other writes are not delayed.
//
//   lockstep::Tasks<std::uint64_t> purges{this, "purges", &Files::purge_some};
template <typename Key>
class Tasks final : public detail::Ordered<Key, void> {
 public:
  template <typename Owner, typename Handler>
  Tasks(Owner* service, std::string name, Handler handler) : detail::Ordered<Key, void>(service, std::move(name)) {
    constexpr bool kIsHandler = std::is_invocable_r_v<Step, Handler, Owner&, Write&, const Key&>;
    static_assert(kIsHandler, "a task's handler must be a member function `lockstep::Step name(lockstep::Write& at, const Key& key)`");
    if constexpr (kIsHandler) {
      // A task is a timer that is always due. It is absent during its own step.
      detail::TableDefinition& table = this->definition_.tables[this->id_];
      table.has_tasks = true;
      table.handler_address = detail::address_of(handler);
      table.on_timer = [this, service, handler](Write& at, std::string_view bytes) {
        const Key key = this->template decoded<Key>(bytes);
        if (std::invoke(handler, *service, at, key) == Step::again) start(key);
      };
    }
  }

  // start() and cancel() return false if they changed nothing. A task that has failed starts again.
  bool start(const Key& key) {
    if (this->contains(key) && !this->rows().has_failed(this->id_, detail::encode(key))) return false;
    this->set_timer(detail::encode(key), this->writer().now);
    return true;
  }
  bool cancel(const Key& key) { return this->set_timer(detail::encode(key), std::nullopt); }
};

}  // namespace lockstep
