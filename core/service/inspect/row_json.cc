#include "core/service/inspect/row_json.h"

#include <optional>
#include <span>
#include <vector>

#include "core/base/utf8.h"
#include "core/node/gateway/json_string.h"
#include "core/node/gateway/standard_json.h"
#include "core/rpc/base64.h"
#include "core/service/inspect/datum.h"

namespace service::inline lockstep_internal {

namespace {

// The output has padding, which most decoders require.
void append_quoted_base64(std::string& out, std::string_view bytes) {
  out.append("\"").append(rpc::base64_encode(bytes)).append((3 - bytes.size() % 3) % 3, '=').append("\"");
}

void append_integer_json(std::string& out, const Datum& datum) {
  const std::string digits = datum.shape->is_signed ? std::to_string(datum.signed_number()) : std::to_string(datum.number);
  if (datum.shape->bits < 64) out.append(digits);
  else node::append_json_text(out, digits);
}

bool append_datum_json(std::string& out, const Datum& datum, node::JsonTypes& types) {
  const Shape::Kind kind = datum.shape->kind;
  if (kind == Shape::Kind::message)
    return node::append_standard_json(out, types, *datum.shape->prototype->GetDescriptor(), datum.bytes).has_value();
  if (kind == Shape::Kind::string) append_string_json(out, datum.bytes);
  else if (kind == Shape::Kind::boolean) out.append(datum.number != 0 ? "true" : "false");
  else if (kind == Shape::Kind::duration || kind == Shape::Kind::date) node::append_json_text(out, time_text(datum));
  else if (const std::string name = enumerator_name(datum); !name.empty()) node::append_json_text(out, name);
  else append_integer_json(out, datum);
  return true;
}

// Takes the shape's parts from the front of `data`.
bool append_data_json(std::string& out, const Shape& shape, std::span<const Datum>& data, node::JsonTypes& types) {
  if (shape.kind != Shape::Kind::tuple) {
    const Datum& datum = data.front();
    data = data.subspan(1);
    return append_datum_json(out, datum, types);
  }
  const bool has_names = !shape.elements.front().name.empty();
  out.push_back(has_names ? '{' : '[');
  for (const Shape& element : shape.elements) {
    if (has_names) out.append("\"").append(element.name).append("\":");
    if (!append_data_json(out, element, data, types)) return false;
    out.push_back(',');
  }
  out.back() = has_names ? '}' : ']';
  return true;
}

}  // namespace

void append_string_json(std::string& out, std::string_view bytes) {
  if (base::is_utf8(bytes)) return node::append_json_text(out, bytes);
  append_quoted_base64(out.append("{\"base64\":"), bytes);
  out.push_back('}');
}

bool append_json_member(std::string& out, std::string_view name, const Shape& shape, std::string_view bytes) {
  node::JsonTypes types;
  return append_json_member(out, name, shape, bytes, types);
}

bool append_json_member(std::string& out, std::string_view name, const Shape& shape, std::string_view bytes, node::JsonTypes& types) {
  const std::size_t begin = out.size();
  if (const std::optional<std::vector<Datum>> data = decode_data(shape, bytes)) {
    std::span<const Datum> rest = *data;
    if (rest.empty() || append_data_json(out.append(",\"").append(name).append("\":"), shape, rest, types)) return true;
  }
  out.resize(begin);
  append_quoted_base64(out.append(",\"raw_").append(name).append("\":"), bytes);
  return false;
}

std::string why_not_json(const Shape& shape, std::string_view bytes) {
  const std::optional<std::vector<Datum>> data = decode_data(shape, bytes);
  if (!data || data->empty() || data->back().shape->kind != Shape::Kind::message) return {};
  const base::Result<std::string> json = node::to_standard_json(*data->back().shape->prototype->GetDescriptor(), data->back().bytes);
  return json ? "" : json.error().detail;
}

}  // namespace service
