#include "core/etcd/redaction/message.h"

#include <utility>

#include "core/base/log_entry.h"
#include "core/etcd/command.h"
#include "storage/sqlite/backend.h"

namespace etcd::redaction::inline lockstep_internal {

namespace {

constexpr std::size_t kFramesMax = 256;         // protobuf refuses less
constexpr std::uint64_t kBytesBeforeUser = 17;  // the bytes before the user in a command record

struct FieldRule {
  Schema inner = Schema::none;
  Fill fill = Fill::none;
};

// The numbers are those of core/api/*.proto and core/peer/peer.proto.
FieldRule rule_of(Schema schema, std::uint64_t field) {
  const auto filled = [field](std::uint64_t which, Fill fill) { return FieldRule{Schema::none, field == which ? fill : Fill::none}; };
  const auto nested = [field](std::uint64_t which, Schema inner) { return FieldRule{field == which ? inner : Schema::none}; };
  switch (schema) {
    case Schema::authenticate:
    case Schema::login:
    case Schema::put:
    case Schema::proclaim: return filled(2, Fill::plain);
    case Schema::user_add: return field == 2 ? filled(2, Fill::plain) : filled(4, Fill::unique);
    case Schema::change_password: return field == 2 ? filled(2, Fill::plain) : filled(3, Fill::unique);
    case Schema::auth_row: return nested(2, Schema::user);
    case Schema::user: return filled(2, Fill::unique);
    case Schema::txn: return field == 2 || field == 3 ? FieldRule{Schema::operation} : nested(1, Schema::compare);
    case Schema::compare: return filled(7, Fill::plain);
    case Schema::operation: return field == 2 ? FieldRule{Schema::put} : nested(4, Schema::txn);
    case Schema::campaign: return filled(3, Fill::plain);
    case Schema::standby_step: return field == 4 ? FieldRule{Schema::standby_row} : nested(10, Schema::standby_users);
    case Schema::standby_users: return nested(1, Schema::auth_row);
    case Schema::standby_row: return nested(3, Schema::key_row);
    case Schema::key_row: return filled(5, Fill::plain);
    case Schema::raft_message: return field == 3 ? FieldRule{Schema::append} : nested(8, Schema::proposal);
    case Schema::append: return nested(4, Schema::entry);
    case Schema::entry: return nested(3, Schema::command);
    case Schema::proposal: return nested(2, Schema::proposal_item);
    case Schema::proposal_item: return nested(2, Schema::command);
    case Schema::command:
    case Schema::none: break;
  }
  return {};
}

Schema schema_of_command(CommandKind kind) {
  if (kind == CommandKind::put) return Schema::put;
  if (kind == CommandKind::txn) return Schema::txn;
  if (kind == CommandKind::user_add) return Schema::user_add;
  if (kind == CommandKind::user_change_password) return Schema::change_password;
  if (kind == CommandKind::standby_step) return Schema::standby_step;
  return kind == CommandKind::login ? Schema::login : Schema::none;
}

bool has_values_only(Schema schema) { return schema >= Schema::put && schema <= Schema::key_row; }

}  // namespace

Schema schema_of_bucket(unsigned bucket) {
  if (bucket == static_cast<unsigned>(sqlite::Bucket::key)) return Schema::key_row;
  return bucket == static_cast<unsigned>(sqlite::Bucket::auth) ? Schema::auth_row : Schema::none;
}

void FieldRedactor::begin(Schema schema) {
  root_ = schema;
  frames_.clear();
  position_ = number_ = shift_ = 0;
  enter(schema, UINT64_MAX);
}

void FieldRedactor::enter(Schema schema, std::uint64_t end) {
  frames_.push_back({schema, end});
  stage_ = Stage::tag;
  if (frames_.size() > kFramesMax) consume_rest(Fill::plain);
  else if (schema == Schema::command) consume_bytes(kBytesBeforeUser, Fill::none, Stage::user_length);
  else if (schema == Schema::none || (has_values_only(schema) && !placeholder_.redacts_values())) consume_rest(Fill::none);
}

void FieldRedactor::consume_bytes(std::uint64_t count, Fill fill, Stage next) {
  left_ = std::min(count, frames_.back().end - position_);
  fill_ = fill;
  next_ = next;
  stage_ = Stage::bytes;
}

void FieldRedactor::feed(std::span<char> bytes) {
  while (!bytes.empty()) {
    if (position_ == frames_.back().end) {
      frames_.pop_back();
      stage_ = Stage::tag;
      number_ = shift_ = 0;
    } else if (stage_ == Stage::bytes) {
      const std::span<char> part = take_front(bytes, left_);
      position_ += part.size();
      placeholder_.fill(fill_, part);
      if (left_ == 0) stage_ = next_;
    } else {
      ++position_;
      on_byte(take_byte(bytes));
    }
  }
}

void FieldRedactor::on_byte(std::uint8_t byte) {
  if (stage_ == Stage::command_kind) return enter(schema_of_command(static_cast<CommandKind>(byte)), frames_.back().end);
  if (shift_ >= 64) return consume_rest(Fill::plain);
  const bool is_fixed = stage_ == Stage::user_length;
  number_ |= std::uint64_t{is_fixed ? byte : byte & 0x7fU} << shift_;
  shift_ += is_fixed ? 8 : 7;
  if (is_fixed ? shift_ < 32 : byte >= 0x80U) return;
  shift_ = 0;
  const std::uint64_t number = std::exchange(number_, 0);
  if (stage_ == Stage::tag) return on_tag(number);
  if (stage_ == Stage::length) return on_length(number);
  if (is_fixed) return consume_bytes(number, Fill::none, Stage::command_kind);
  // An entry says its kind in the field before its data.
  Frame& frame = frames_.back();
  if (rule_of(frame.schema, field_ + 1).inner == Schema::command) {
    frame.holds_command = number == static_cast<std::uint64_t>(base::EntryKind::command);
  }
  stage_ = Stage::tag;
}

void FieldRedactor::on_tag(std::uint64_t tag) {
  field_ = static_cast<std::uint32_t>(tag) >> 3U;
  switch (tag & 7U) {
    case 0: stage_ = Stage::number; return;
    case 1: return consume_bytes(8, Fill::none);
    case 2: stage_ = Stage::length; return;
    case 3:  // a group: its fields count as those of the message
    case 4: return;
    case 5: return consume_bytes(4, Fill::none);
    default: return consume_rest(Fill::plain);
  }
}

void FieldRedactor::on_length(std::uint64_t length) {
  const Frame& frame = frames_.back();
  if (length > frame.end - position_) return consume_rest(Fill::plain);
  const FieldRule rule = rule_of(frame.schema, field_);
  if (rule.inner == Schema::none || (rule.inner == Schema::command && !frame.holds_command)) return consume_bytes(length, rule.fill);
  enter(rule.inner, position_ + length);
}

}  // namespace etcd::redaction
