#include "core/node/gateway/json_writer.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <optional>
#include <utility>

#include "core/api/nesting.h"
#include "core/base/assert.h"
#include "core/base/utf8.h"
#include "core/node/gateway/json_form.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/json_tree.h"
#include "core/node/gateway/json_values.h"
#include "core/rpc/base64.h"

namespace node::inline lockstep_internal {
namespace {

using base::wire::WireField;
using base::wire::WireType;
using google::protobuf::FieldDescriptor;
using Form = JsonType::Form;

constexpr std::size_t kUsualDepth = 6;

bool continues_character(std::string_view text) { return !text.empty() && (static_cast<unsigned char>(text.front()) & 0xC0U) == 0x80U; }

bool is_well_formed(std::string_view bytes) {
  for (WireField wire; !bytes.empty();) {
    if (!take_field(bytes, wire) || wire.number == 0) return false;
  }
  return true;
}

std::optional<std::uint64_t> take_scalar(WireInput& input, WireType type) {
  return type == WireType::varint ? input.take_varint() : input.take_fixed(type == WireType::fixed32 ? 4 : 8);
}

}  // namespace

JsonWriter::JsonWriter(JsonTypes& types, const google::protobuf::Descriptor& type, std::span<const std::string> parts)
    : types_(&types), type_(&types.of(type)), message_(parts), first_part_(parts.data()) {
  ASSERT(parts.size() <= 1 || !types.is_standard());
}

JsonWriter::JsonWriter(JsonTypes& types, const google::protobuf::Descriptor& type, std::string_view message)
    : types_(&types), type_(&types.of(type)), message_(message) {}

std::size_t JsonWriter::parts_done() const {
  if (types_->is_standard() || levels_.empty()) return 0;
  const WireInput& input = !string_.is_empty() ? string_ : !packed_.is_empty() ? packed_ : levels_.back().rest;
  return static_cast<std::size_t>(std::max<std::ptrdiff_t>(input.next_part() - first_part_ - 1, 0));
}

std::size_t JsonWriter::measure(std::size_t size) {
  std::string out;
  std::size_t skipped = 0;
  run(out, size, &skipped);
  return out.size() + skipped;
}

// Each step counts as a byte, because some write nothing.
void JsonWriter::run(std::string& out, std::size_t size, std::size_t* skipped) {
  std::size_t end = out.size() + std::min(size, out.max_size() - out.size());
  if (type_ != nullptr) {
    levels_.reserve(kUsualDepth);
    open_message(out, *std::exchange(type_, nullptr), message_, {});
  }
  for (; !levels_.empty() && out.size() < end; --end) {
    if (!string_.is_empty()) write_string(out, end - out.size(), skipped);
    else if (!packed_.is_empty()) write_packed(out);
    else if (!check_.rest.is_empty()) check_field();
    else if (!levels_.back().rest.is_empty() || take_regular_field()) write_field(out);
    else close_message(out);
  }
}

bool JsonWriter::take_item(WireInput& input, Item& item) {
  constexpr std::uint64_t kTagMin = 8;
  const std::uint64_t tag = input.take_varint().value_or(0);
  if (tag < kTagMin || tag > UINT32_MAX) return false;
  item.number = static_cast<int>(tag >> 3U);
  item.type = static_cast<WireType>(tag & 7U);
  if (item.type == WireType::start_group) {
    std::string_view bytes = input.front();
    WireField group{item.number, item.type};
    if (!take_value(bytes, group, 0)) return false;
    std::string_view end_tag(group.contents.data() + group.contents.size(), bytes.data());
    if (base::take_varint(end_tag) != tag + 1) return false;
    input.take(input.front().size() - bytes.size());
    item.contents = WireInput(group.contents);
    return true;
  }

  if (item.type == WireType::end_group || item.type > WireType::fixed32) return false;
  const std::optional<std::uint64_t> bits = take_scalar(input, item.type == WireType::bytes ? WireType::varint : item.type);
  if (!bits || (item.type == WireType::bytes && *bits > input.size())) return false;
  item.bits = *bits;
  if (item.type == WireType::bytes) item.contents = input.take(*bits);
  return true;
}

// --- messages -----------------------------------------------------------------------------------------

void JsonWriter::open_message(std::string& out, const JsonType& type, WireInput bytes, Place place, bool has_member) {
  if (types_->is_standard() && (place.depth > lockstep::detail::kMessageDepthMax || place.any_depth > lockstep::detail::kAnyDepthMax))
    return fail(too_deep_for_json());
  if (type.form == Form::object || type.form == Form::bare || type.form == Form::value) {
    if (type.form == Form::object && !has_member) out.push_back('{');
    levels_.push_back({&type, place, bytes, has_member});
    if (types_->is_standard()) check_ = {bytes};
    return;
  }

  if (!is_well_formed(bytes.front())) return on_malformed();
  if (type.form == Form::any) return open_any(out, bytes.front(), place);
  if (const std::string what = append_text_form_json(out, type.form, bytes.front()); !what.empty()) return fail_in_field(what);
  out.append(static_cast<std::size_t>(place.brace_count), '}');
}

void JsonWriter::open_any(std::string& out, std::string_view bytes, Place place) {
  std::string_view url;
  std::string_view value;
  for (WireField wire; take_field(bytes, wire);) {
    if (wire.type == WireType::bytes && wire.number == 1) url = wire.contents;
    if (wire.type == WireType::bytes && wire.number == 2) value = wire.contents;
  }
  if (url.empty() && value.empty()) return static_cast<void>(out.append("{}").append(static_cast<std::size_t>(place.brace_count), '}'));
  const google::protobuf::Descriptor* const known = base::is_utf8(url) ? type_in_any(url) : nullptr;
  if (known == nullptr) return fail_in_field(" is an Any of the type \"" + json_excerpt(url) + "\", which this program lacks");

  const JsonType& type = types_->of(*known);
  const bool is_object = type.form == Form::object;
  append_json_characters(out.append(R"({"@type":")"), url, JsonEscapes::also_markup);
  out.push_back('"');
  if (!is_object) out.append(R"(,"value":)");
  open_message(out, type, WireInput(value), {place.depth + 1, place.any_depth + 1, place.brace_count + (is_object ? 0 : 1)}, is_object);
}

// Types with very many oneofs may be taken for irregular, which only costs time.
void JsonWriter::check_field() {
  Level& level = levels_.back();
  Item item;
  if (!take_item(check_.rest, item)) return on_malformed();
  const JsonField* const last = check_.last;
  const bool is_repetition = last != nullptr && last->number == item.number;
  const auto likely = static_cast<std::size_t>(last != nullptr ? last - level.type->fields.data() + 1 : 0);
  if (const JsonField* const field = is_repetition ? last : level.type->find(item.number, likely);
      field != nullptr && field->accepts(item.type)) {
    const std::uint64_t oneof = field->oneof < 0 ? 0 : std::uint64_t{1} << (static_cast<unsigned>(field->oneof) % 64);
    const bool is_in_order = is_repetition ? field->is_repeated : last == nullptr || last->number < field->number;
    check_.is_regular = check_.is_regular && is_in_order && (check_.oneofs & oneof) == 0;
    check_.oneofs |= oneof;
    check_.last = field;
    const bool is_map = field->closing == '}';
    if (is_map) {
      const MapKey key = key_of_entry(*field, item.contents.front());
      if (const MapKey before = std::exchange(check_.last_key, key); is_repetition && before >= key) check_.is_regular = false;
    }
    const bool has_enum = is_map || field->type == FieldDescriptor::TYPE_ENUM;
    if (has_enum && has_unknown_number(*field, item.type, item.bits, item.contents.front())) check_.is_regular = false;
  }
  if (!check_.is_regular && check_.rest.is_empty()) make_regular();
}

// Merging the parts of a message copies them, and each level of it may need that again.
void JsonWriter::make_regular() {
  constexpr std::size_t kCopiesMax = 4;
  constexpr std::size_t kFreeCopyBytes = 1U << 20U;
  Level& level = levels_.back();
  level.regular = std::make_shared<const RegularFields>(*level.type, std::exchange(level.rest, {}).front());
  copied_bytes_ += level.regular->copied_bytes;
  if (copied_bytes_ > kCopiesMax * message_.size() + kFreeCopyBytes)
    fail("it has too many nested messages that are encoded in several parts");
}

bool JsonWriter::take_regular_field() {
  Level& level = levels_.back();
  if (level.regular == nullptr || level.next_regular == level.regular->fields.size()) return false;
  level.rest = WireInput(level.regular->fields[level.next_regular++]);
  return true;
}

void JsonWriter::close_message(std::string& out) {
  if (!write_absent_fields(out, levels_.back().type->fields.size())) return;
  const Level& level = levels_.back();
  if (level.last != nullptr && level.last->is_repeated) out.push_back(level.last->closing);
  if (level.type->form == Form::value && level.last == nullptr) out.append("null");
  if (level.type->form == Form::object) out.push_back('}');
  if (level.place.brace_count > 0) out.append(static_cast<std::size_t>(level.place.brace_count), '}');
  levels_.pop_back();
}

// --- fields -------------------------------------------------------------------------------------------

// Writes the next field. If that is a string, a message or packed, it writes only the beginning.
void JsonWriter::write_field(std::string& out) {
  Level& level = levels_.back();
  Item item;
  if (!take_item(level.rest, item)) return on_malformed();
  const bool is_repetition = level.last != nullptr && level.last->number == item.number;
  const JsonField* const field = is_repetition ? level.last : level.type->find(item.number, level.next);
  if (field == nullptr || !field->accepts(item.type)) return;
  const bool is_packed = field->is_scalar && item.type == WireType::bytes;
  if (item.bits == 0 && (is_packed || field->is_omitted_if_zero)) return;

  // Only the value of a map's entry is a message that is written if absent, and it is the last field.
  const auto index = static_cast<std::size_t>(field - level.type->fields.data());
  if (!write_absent_fields(out, index)) return;
  level.next = index + 1;
  write_opening(out, *field);
  if (!is_packed) return write_value(out, *field, item);
  packed_ = item.contents;
  const std::optional<std::uint64_t> bits = take_scalar(packed_, field->wire_type);
  append_scalar_json(out, *field, bits.value_or(0));
  if (!bits) on_malformed();
}

void JsonWriter::write_packed(std::string& out) {
  const JsonField& field = *levels_.back().last;
  const std::optional<std::uint64_t> bits = take_scalar(packed_, field.wire_type);
  if (!bits) return on_malformed();
  out.push_back(',');
  append_scalar_json(out, field, *bits);
}

bool JsonWriter::write_absent_fields(std::string& out, std::size_t end) {
  const std::size_t depth = levels_.size();
  while (types_->is_standard() && levels_.size() == depth && levels_.back().next < end) {
    Level& level = levels_.back();
    const JsonField& field = level.type->fields[level.next++];
    if (field.is_required && level.place.any_depth == 0 && !allows_missing_fields_) fail("it lacks a required field");
    if (!field.is_written_if_absent) continue;
    write_opening(out, field);
    if (!field.is_repeated) write_value(out, field, {});
  }
  return levels_.size() == depth;
}

void JsonWriter::write_opening(std::string& out, const JsonField& field) {
  Level& level = levels_.back();
  const JsonField* const last = std::exchange(level.last, &field);
  if (last == &field && field.is_repeated) return out.push_back(',');
  if (last != nullptr && last->is_repeated) out.push_back(last->closing);
  if ((last != nullptr || level.has_member) && level.type->form == Form::object) out.push_back(',');
  out.append(field.opening);
}

void JsonWriter::write_value(std::string& out, const JsonField& field, const Item& item) {
  // "NaN" would be read as a string there.
  if (field.type == FieldDescriptor::TYPE_DOUBLE && levels_.back().type->form == Form::value &&
      !std::isfinite(std::bit_cast<double>(item.bits)))
    return fail_in_field(" is not a finite number");
  if (field.is_scalar) return append_scalar_json(out, field, item.bits);
  if (field.type == FieldDescriptor::TYPE_STRING || field.type == FieldDescriptor::TYPE_BYTES) {
    string_ = item.contents;
    return static_cast<void>(out.append(string_.is_empty() ? 2 : 1, '"'));
  }
  const Place outer = levels_.back().place;
  open_message(out, types_->of(field), item.contents, {outer.depth + 1, outer.any_depth, 0});
}

// A piece ends between two groups of base64, or between two characters.
void JsonWriter::write_string(std::string& out, std::size_t size, std::size_t* skipped) {
  const bool is_bytes = levels_.back().last->type == FieldDescriptor::TYPE_BYTES;
  std::string buffer;
  if (is_bytes && skipped != nullptr) {
    *skipped += (string_.take(string_.size()).size() + 2) / 3 * 4;
  } else if (is_bytes) {
    const std::string_view piece = string_.take_together(std::min(string_.size(), (size / 4 + 1) * 3), buffer);
    out.append(rpc::base64_encode(piece)).append((3 - piece.size() % 3) % 3, '=');
  } else {
    std::size_t count = std::min(string_.size(), size / 6 + 1);  // an escape has up to six bytes
    WireInput behind = string_;
    behind.take(count);
    for (int more = 0; more < 3 && continues_character(behind.front()); ++more, ++count) behind.take(1);
    const JsonEscapes escapes = types_->is_standard() ? JsonEscapes::also_markup : JsonEscapes::required;
    if (!append_json_characters(out, string_.take_together(count, buffer), escapes) && types_->is_standard())
      return fail_in_field(" is not UTF-8");
  }
  if (string_.is_empty()) out.push_back('"');
}

// --- faults -------------------------------------------------------------------------------------------

void JsonWriter::fail(std::string reason) {
  fault_ = std::move(reason);
  levels_.clear();
}

// `what` may begin with further steps of the path.
void JsonWriter::fail_in_field(std::string_view what) {
  std::string text;
  for (const Level& level : levels_) text.append(".").append(level.last->descriptor->name());
  text.append(what);
  fail(base::to_valid_utf8(text.starts_with('.') ? "its field " + text.substr(1) : "it" + text));
}

void JsonWriter::on_malformed() {
  if (types_->is_standard()) return fail("it is malformed, or the value of an Any is malformed");
  packed_ = {};
  WireInput& rest = levels_.back().rest;
  rest.take(rest.size());
}

}  // namespace node
