// lockstep/definition.h: the boundary between a service's templates and the library. Nothing here is public API.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <google/protobuf/message.h>

#include "lockstep/context.h"
#include "lockstep/field_order.h"
#include "lockstep/result.h"

namespace lockstep::detail {

using TableId = std::size_t;  // the position in Definition::tables

enum class Seek : std::uint8_t { at_or_after, after, before, last };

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
  // The same for a table of timers. nullopt cancels the timer. Returns whether it was set before.
  virtual bool set_timer(TableId table, std::string_view key, std::optional<Time> deadline) = 0;
  // A row does not have the table's types, so the call must fail.
  virtual void on_undecodable(TableId table) = 0;

 protected:
  ~Rows() = default;
};

using Outcome = std::variant<std::monostate, Error, Wait>;  // the first: success

struct Method {
  std::string name;
  const google::protobuf::Message* request = nullptr;  // prototypes
  const google::protobuf::Message* response = nullptr;
  bool is_write = false;
  bool may_wait = false;
  std::uint32_t since = 1;
  // On success it appends the serialized response.
  std::function<Outcome(Write& at, const google::protobuf::Message& request, std::string& response)> handler;
};

struct TableDefinition {
  std::string name;
  std::string (*key_text)(std::string_view bytes) = nullptr;           // null for a Value
  std::string (*value_text)(std::string_view bytes) = nullptr;         // null for a Set
  std::function<void(Write& at, std::string_view key)> on_timer = {};  // empty unless it is a table of timers
};

struct Gauge {
  std::string name;
  std::string help;
  std::function<double()> value;
};

struct Definition {
  std::string name;
  std::uint32_t version = 1;
  Duration session_timeout = std::chrono::minutes(10);
  std::deque<Method> methods;
  std::vector<TableDefinition> tables;
  std::vector<Gauge> gauges;
  std::size_t condition_count = 0;
  Rows* rows = nullptr;                            // while a handler runs
  FieldOrder field_order = FieldOrder::by_number;  // of rows, and of the responses to writes
};

Definition& definition_of(Service& service);

// Turns an exception from a handler into an error, so that one request cannot stop every member. std::bad_alloc passes.
Outcome catch_exceptions(const std::function<Outcome()>& handler);

}  // namespace lockstep::detail
