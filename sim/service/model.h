// sim/service/model.h: a second, simpler implementation of a service, against which the oracles check its members.
//
// A model has only the service's own rules. Replay (replay.h) adds sessions, the cluster's clock and the order of timers.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include <google/protobuf/message.h>

#include "lockstep/context.h"
#include "lockstep/encoding.h"
#include "lockstep/result.h"

namespace sim::service {

// A response or a handler's error. Errors are compared by their codes.
struct Answer {
  Answer(const google::protobuf::Message& message) : response(lockstep::detail::encode(message)) {}
  Answer(lockstep::Code error) : code(static_cast<std::uint8_t>(error)) {}
  Answer(std::uint8_t its_code, std::string its_response) : code(its_code), response(std::move(its_response)) {}
  friend auto operator<=>(const Answer&, const Answer&) = default;

  std::uint8_t code = 0;  // gRPC's
  std::string response;   // serialized
};

// The rows of all tables.
struct Rows {
  // Requires: the types are those of the service's table.
  template <typename Key, typename Value>
  void add(std::string table, const Key& key, const Value& value) {
    values[{std::move(table), lockstep::detail::encode(key)}] = lockstep::detail::encode(value);
  }

  std::map<std::pair<std::string, std::string>, std::string> values;  // by table and encoded key
};

// What a write or a timer may use. A timer's key is encoded as in its table.
class Step {
 public:
  // lockstep::Write::index
  virtual std::uint64_t index() const = 0;
  virtual void set_timer(std::string table, std::string key, lockstep::Duration after) = 0;
  virtual void cancel_timer(const std::string& table, const std::string& key) = 0;

 protected:
  ~Step() = default;
};

// Each `request` has the type that the .proto file gives its method.
class Model {
 public:
  virtual ~Model() = default;

  // Whether a write would wait now.
  virtual bool waits(const google::protobuf::Message& /*request*/) const { return false; }
  // Requires: !waits(request).
  virtual Answer write(Step& at, const google::protobuf::Message& request) = 0;
  virtual void on_timer(Step& /*at*/, std::string_view /*table*/, std::string_view /*key*/) {}
  virtual Answer read(const google::protobuf::Message& request) const = 0;
  // Adds the rows of the service's tables, except for its timers.
  virtual void add_rows(Rows& rows) const = 0;
};

}  // namespace sim::service
