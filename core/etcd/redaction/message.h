// core/etcd/redaction/message.h: redacts fields of a protobuf message, including log commands nested in it.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "core/node/redaction/placeholder.h"
#include "core/node/redaction/redaction.h"

namespace etcd::redaction::inline lockstep_internal {

using node::redaction::Fill;
using node::redaction::MessagesRedactor;
using node::redaction::Placeholder;
using node::redaction::Scope;
using node::redaction::take_byte;
using node::redaction::take_front;

// The messages that hold a secret or a value, or lead to one.
enum class Schema : std::uint8_t {
  none,
  authenticate,
  user_add,
  change_password,
  login,
  auth_row,
  user,
  standby_step,
  standby_users,
  put,
  txn,
  compare,
  operation,
  campaign,
  proclaim,
  standby_row,
  key_row,
  raft_message,
  append,
  entry,
  proposal,
  proposal_item,
  command,  // no protobuf: the record of docs/formats/command.md
};

// Returns the schema of the rows in the store's bucket with this number.
Schema schema_of_bucket(unsigned bucket);

// If a message turns out to be malformed, the rest of it is redacted.
class FieldRedactor final : public MessagesRedactor {
 public:
  FieldRedactor(Placeholder& placeholder, Schema schema) : placeholder_(placeholder) { begin(schema); }
  void begin(Schema schema);
  void begin_message() override { begin(root_); }
  void feed(std::span<char> bytes) override;

 private:
  enum class Stage : std::uint8_t { tag, number, length, bytes, user_length, command_kind };
  struct Frame {
    Schema schema = Schema::none;
    std::uint64_t end = 0;  // as a position
    bool holds_command = false;
  };

  void enter(Schema schema, std::uint64_t end);
  void consume_bytes(std::uint64_t count, Fill fill, Stage next = Stage::tag);
  void consume_rest(Fill fill) { consume_bytes(frames_.back().end - position_, fill); }
  void on_byte(std::uint8_t byte);
  void on_tag(std::uint64_t tag);
  void on_length(std::uint64_t length);

  Placeholder& placeholder_;
  Schema root_ = Schema::none;
  std::vector<Frame> frames_;
  std::uint64_t position_ = 0;
  Stage stage_ = Stage::tag;
  std::uint64_t field_ = 0;
  std::uint64_t number_ = 0;  // as far as it is read
  unsigned shift_ = 0;
  std::uint64_t left_ = 0;  // the bytes left in Stage::bytes; the next two fields belong to that stage too
  Fill fill_ = Fill::none;
  Stage next_ = Stage::tag;
};

}  // namespace etcd::redaction
