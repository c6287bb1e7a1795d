// lockstep/definition.h: the boundary between a service's templates and the library. Nothing here is public API.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include <google/protobuf/message.h>

#include "lockstep/authentication.h"
#include "lockstep/context.h"
#include "lockstep/delivery.h"
#include "lockstep/field_order.h"
#include "lockstep/key_options.h"
#include "lockstep/result.h"
#include "lockstep/shape.h"

namespace lockstep::detail {

using TableId = std::size_t;  // the position in Definition::tables

inline constexpr std::uint32_t kNoVersion = UINT32_MAX;  // no cluster reaches it

enum class Seek : std::uint8_t { at_or_after, after, before, last };

struct KeyRange;  // scan.h

using Success = std::monostate;
using Outcome = std::variant<Success, Error, Wait, Skip, End>;
inline bool is_success(const Outcome& outcome) { return std::holds_alternative<Success>(outcome); }

// The tables as the running handler sees them, in bytes. A view is valid until the next call.
class Rows {
 public:
  virtual std::size_t size(TableId table) = 0;
  virtual bool contains(TableId table, std::string_view key) = 0;
  virtual std::optional<std::string_view> get(TableId table, std::string_view key) = 0;
  // Returns the nearest key in that direction.
  virtual std::optional<std::string_view> seek(TableId table, std::string_view key, Seek where) = 0;
  virtual void put(TableId table, std::string_view key, std::string_view value) = 0;
  // Returns false if there was no such row.
  virtual bool erase(TableId table, std::string_view key) = 0;
  // Sets a timer, or cancels it if `deadline` is nullopt. Returns whether the timer was set before.
  virtual bool set_timer(TableId table, std::string_view key, std::optional<Time> deadline) = 0;
  // Returns whether that timer or task has failed, and waits for an operator.
  virtual bool has_failed(TableId table, std::string_view key) = 0;
  // Reports that a row does not have the table's types, so the call must fail.
  virtual void on_undecodable(TableId table) = 0;
  // Reports that one step of the scan `whole` has looked at the keys in `part`. Called only if `tracks_scans` is set.
  virtual void on_scanned(TableId table, const KeyRange& whole, const KeyRange& part) = 0;

  // This error or Wait replaces the handler's result, whatever the handler does next. The first one counts.
  void interrupt(Outcome outcome) {
    if (!interruption) interruption = std::move(outcome);
  }

  std::optional<Outcome> interruption;
  bool has_lost_row = false;  // get() could not read one, and has returned an empty value
  bool is_abandoned = false;  // that row is only not in memory, and the handler will run again
  bool is_too_large = false;  // the changes can no longer be stored, so the handler must not go on making more
  bool tracks_scans = false;
  Write* at = nullptr;  // the context of the running handler

 protected:
  ~Rows() = default;
};

// Returns the address at which a debugger stops in a handler. Returns null unless the handler is a non-virtual member function (Itanium C++
// ABI §2.3.2).
template <typename Handler>
const void* address_of([[maybe_unused]] const Handler& handler) {
  if constexpr (std::is_member_function_pointer_v<Handler>) {
    struct {
      const void* function;
      std::uintptr_t adjustment;
    } parts{};
    static_assert(sizeof parts == sizeof handler);
    std::memcpy(&parts, &handler, sizeof parts);
    // x86-64 marks a virtual function in the first part, and ARM in the second.
    if (((reinterpret_cast<std::uintptr_t>(parts.function) | parts.adjustment) & 1U) == 0) return parts.function;
  }
  return nullptr;
}

struct Method {
  std::string name;
  const google::protobuf::Message* request = nullptr;  // prototypes
  const google::protobuf::Message* response = nullptr;
  bool is_write = false;
  bool may_wait = false;
  std::uint32_t since = 1;
  // Runs the handler, and on success appends the serialized response. A cursor leaves this function empty.
  std::function<Outcome(Write& at, const google::protobuf::Message& request, std::string& response)> handler;
  // The handler of a cursor. Only run_cursor() (cursor.h) calls it.
  std::function<Outcome(Write& at, google::protobuf::Message& request, google::protobuf::Message& response)> cursor = {};
  std::string position_field = "position";  // the field that holds a cursor's position
  bool is_stream = false;                   // in the .proto file
  bool sees_caller = true;
  bool allows_stale = false;
  std::uint32_t until = kNoVersion;  // the first version without it
  const void* address = nullptr;
  bool is_long = false;
};

struct TableDefinition {
  std::string name;
  std::string (*key_text)(std::string_view bytes) = nullptr;           // null for a Value
  std::string (*value_text)(std::string_view bytes) = nullptr;         // null for a Set
  std::function<void(Write& at, std::string_view key)> on_timer = {};  // empty unless it is a table of timers or tasks
  bool has_tasks = false;
  bool is_internal = false;               // the library has named it
  const void* object = nullptr;           // the member of the service that declares it
  std::vector<std::size_t> indexes = {};  // this table's indexes, as positions in Definition::indexes
  Shape (*key_shape)() = shape_of<void>;
  Shape (*value_shape)() = shape_of<void>;  // for an outbox, the shape of its requests
  std::uint32_t dropped_since = kNoVersion;
  const void* handler_address = nullptr;     // set for timers, tasks and outboxes
  std::vector<std::size_t> migrations = {};  // those that read or write it, as positions in Definition::migrations
};

struct Drop {
  std::string name;
  std::uint32_t since = kNoVersion;
  bool discards_work = false;
  std::vector<std::string> unrelated_tasks = {};
};

struct IndexDefinition {
  TableId table = 0;
  TableId entries = 0;  // the prefix and the key of each row of `table`
  TableId state = 0;    // see index.cc
  TableId fill = 0;     // has one task until the index is complete
  std::uint32_t since = 1;
  bool is_unique = false;
  // Returns the encoded index key of a row's value, or nullopt if the row is not in the index.
  std::function<std::optional<std::string>(std::string_view value)> prefix_of;
  std::string (*key_in)(std::string_view entry) = nullptr;  // returns the encoded key of the entry's row
};

using EncodedRows = std::vector<std::pair<std::string, std::string>>;  // keys and values
// Appends what the author's function makes of one row. Returns false if the row does not have the table's types.
using Conversion = std::function<bool(std::string_view key, std::string_view value, FieldOrder order, EncodedRows& out)>;

// What a build may change about a migration that has begun. It takes effect through the log, once that build is finalized.
struct MigrationOptions {
  std::size_t fallback_count = 0;  // of or_else()
  bool keeps_indexes = false;
  friend bool operator==(const MigrationOptions&, const MigrationOptions&) = default;
};

// A copy or a rewrite (migration.cc).
struct MigrationDefinition {
  std::string name;
  std::uint32_t since = 1;
  bool is_rewrite = false;
  std::vector<Conversion> functions = {};  // each is for the rows for which those before it throw
  std::uint32_t until = kNoVersion;        // as the author has declared it; see end_version()
  MigrationOptions declared = {};
  TableId source = 0;
  TableId target = 0;  // of a rewrite, its source
  TableId state = 0;   // see fill.h
  TableId fill = 0;
};

struct Invariant {
  std::string name;
  std::function<bool(const Read& at)> holds;
};

struct OutboxDefinition {
  TableId table = 0;  // see outbox.h
  OutboxOptions options;
  // Both functions work on encoded requests and responses. `deliver` may run on any thread.
  std::function<Result<std::string>(std::string_view request, const Delivery& delivery)> deliver;
  std::function<void(Write& at, std::string_view request, std::string_view response)> on_result;
  std::string (*response_text)(std::string_view bytes) = nullptr;
  Shape (*response_shape)() = shape_of<void>;
};

// A handler that runs once, when the cluster reaches `version`.
struct Hook {
  // The hooks of one version run in this order.
  enum class Origin : std::uint8_t { index, migration, author };

  Origin origin = Origin::author;
  std::string name;  // `on_version(2)`, `on_version(2,seed)`, `index by_owner since(2)` or `migration cents since(2)`; the log names it
  std::uint32_t version = 1;
  std::function<void(Write& at)> run;
  const void* address = nullptr;

  bool is_of_author() const { return origin == Origin::author; }
};

struct MetricDefinition {
  std::string name;
  std::string help;
  std::vector<std::string> labels;
  std::optional<std::vector<double>> bounds;  // the bounds of a histogram's buckets; nullopt for a counter
};

struct Gauge {
  std::string name;
  std::string help;
  std::function<double()> value;
};

// The state of the handlers that run on a definition. The caller of a handler sets all but the last two.
struct RunState {
  Rows* rows = nullptr;                            // while a handler runs
  FieldOrder field_order = FieldOrder::by_number;  // applies to rows, and to the responses to writes
  bool fills_whole_indexes = true;                 // see service::EarlierRules
  std::vector<MigrationOptions> agreed;            // those of the stored schema, for each of Definition::migrations
  std::string converted_row;                       // the last one that a rewrite has converted for a reader
  std::set<TableId> used_after_drop;               // in this process
};

// What a service's constructor has declared. Afterwards only `run` changes.
struct Definition {
  std::string name;
  std::uint32_t version = 1;
  std::uint32_t oldest_version = 1;
  Duration session_timeout = std::chrono::minutes(10);
  std::uint32_t keys_since = kNoVersion;
  KeyOptions keys;
  std::deque<Method> methods;
  std::vector<TableDefinition> tables;
  std::deque<Drop> drops;
  std::vector<Gauge> gauges;
  std::vector<IndexDefinition> indexes;
  std::deque<MigrationDefinition> migrations;
  std::vector<Invariant> invariants;
  std::vector<OutboxDefinition> outboxes;
  std::vector<Hook> hooks;
  std::vector<std::string> endless_tasks;
  std::vector<MetricDefinition> metrics;
  std::optional<Result<Authenticator>> authenticator;
  std::string problem;  // not empty: the constructor has misused the API
  bool reads_may_throw = false;
  std::size_t condition_count = 0;

  mutable RunState run;
};

Definition& definition_of(Service& service);
const std::vector<Invariant>& invariants_of(const Service& service);

// Completes the method with what the .proto file declares.
void add_method(Definition& definition, Method method);
// Sets TableDefinition::dropped_since. A constructor may declare a table before or after it drops it.
void mark_dropped_tables(Definition& definition);
// These two functions return null if the service declares nothing with that name.
const OutboxDefinition* find_outbox(const Definition& definition, std::string_view name);
const Hook* find_hook(const Definition& definition, std::string_view name);

// The rows of a fill's table of state (index.cc, migration.cc).
inline constexpr std::string_view kIndexActiveRow = "active";
inline constexpr std::string_view kFillProgressRow = "fill";
inline constexpr std::string_view kFillCompleteRow = "complete";
inline constexpr std::string_view kRewrittenRowPrefix = "row ";  // a key follows
inline constexpr std::string_view kSampleRowPrefix = "sample ";  // likewise
// The first version in which the migration has no effect any more, or kNoVersion.
std::uint32_t end_version(const Definition& definition, const MigrationDefinition& migration);
// Returns the hooks in the order in which they run: by version, and within one the indexes, the migrations, and then the author's.
std::vector<const Hook*> hooks_in_order(const Definition& definition);

// A function of an embedded program that runs as a long read.
using LongFunction = std::function<void(const Service& service, const Read& at)>;

// Throws, unless the handler is being left already. Call it after a read that has no true result, once that has decided the outcome.
void leave_handler();
// Reads a row as Rows::get() does, but leaves the handler if the row cannot be read.
std::optional<std::string_view> read_row(Rows& rows, TableId table, std::string_view key);

// The message of the error for an exception begins with this. The rest is what(), which may differ between builds.
inline constexpr std::string_view kExceptionText = "the handler threw an exception";

// Turns an exception from a handler into an error, so that a request cannot stop its member. std::bad_alloc passes.
// With `lacked_memory`, std::bad_alloc is an error too, and sets it. That is for handlers that run on one member only.
Outcome catch_exceptions(const std::function<Outcome()>& handler, bool* lacked_memory = nullptr);

}  // namespace lockstep::detail
