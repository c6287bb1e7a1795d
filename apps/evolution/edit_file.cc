#include "apps/evolution/edit_file.h"

#include <google/protobuf/message.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "apps/runs/flags.h"
#include "core/base/text.h"
#include "core/rpc/base64.h"
#include "core/service/inspect/key_prefix.h"
#include "core/service/inspect/row_json.h"
#include "lockstep/encoding.h"

namespace shell::evolution::inline lockstep_internal {

namespace {

constexpr std::size_t kEditLinesMax = 1000;
constexpr std::size_t kEditDepthMax = 300;  // a message of 100 levels needs two for each

tl::unexpected<base::Error> bad_line(std::string why) { return base::fail(base::Code::invalid, std::move(why)); }

// The size of the object at the front, by its brackets alone.
base::Result<std::size_t> object_size(std::string_view text) {
  if (text.front() != '{')
    return bad_line("expected a row as `dump` prints it, not " + base::escaped(text.substr(0, text.find('\n')).substr(0, 40)));
  std::size_t depth = 0;
  bool is_in_string = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char letter = text[at];
    if (letter == '"') is_in_string = !is_in_string;
    if (is_in_string && letter == '\\') ++at;
    if (is_in_string) continue;
    if ((letter == '{' || letter == '[') && ++depth > kEditDepthMax) return bad_line("the row is nested too deeply");
    if ((letter == '}' || letter == ']') && --depth == 0) return at + 1;
  }
  return bad_line("a quote or a bracket of this row is not closed");
}

// The parser would silently keep the last of two equal names.
base::Result<nlohmann::json> parse_object(std::string_view text) {
  using Event = nlohmann::json::parse_event_t;
  std::vector<std::set<std::string>> names;
  std::optional<std::string> repeated;
  const auto watch = [&](int /*depth*/, Event event, nlohmann::json& value) {
    if (event == Event::object_start) names.emplace_back();
    if (event == Event::object_end) names.pop_back();
    if (event == Event::key && !names.back().insert(value.get<std::string>()).second) repeated = value.dump();
    // It reads -0 as an integer, and only that zero as a signed one.
    if (event == Event::value && value.type() == nlohmann::json::value_t::number_integer && value == 0) value = -0.0;
    return true;
  };
  nlohmann::json json = nlohmann::json::parse(text, watch, false);
  if (json.is_discarded())
    return bad_line(
        "the row is not valid JSON; use straight double quotes, also around NaN and Infinity, no comments, and no comma before a bracket");
  if (repeated) return bad_line("the row has " + *repeated + " twice");
  return json;
}

// Only the library's own tuples have names, and the only one that can be edited is an outbox's.
base::Result<std::string> encode_value(const service::Shape& shape, const nlohmann::json& json) {
  if (shape.elements.empty() || shape.elements.front().name.empty()) return service::encode_json(shape, json.dump());
  const auto key = json.find("delivery_key");
  if (key == json.end() || !key->is_string() || !json.contains("request")) return bad_line("it needs a delivery_key and a request");
  const base::Result<std::string> request = service::encode_json(shape.elements.back(), json["request"].dump());
  return request ? lockstep::detail::encode(std::pair(key->get<std::string>(), *request)) : request;
}

// Returns nullopt if the row has neither NAME nor raw_NAME.
base::Result<std::optional<std::string>> read_part(const nlohmann::json& row, const std::string& name, const service::Shape& shape) {
  const auto raw = row.find("raw_" + name);
  if (raw != row.end() && row.contains(name)) return bad_line("the row has both \"" + name + "\" and \"raw_" + name + "\"; keep one");
  if (raw != row.end()) {
    std::optional<std::string> bytes = raw->is_string() ? rpc::base64_decode(raw->get<std::string>()) : std::nullopt;
    if (!bytes) return bad_line("\"raw_" + name + "\" is not base64");
    return bytes;
  }
  if (!row.contains(name) || row[name].is_null()) return std::nullopt;
  base::Result<std::string> bytes = encode_value(shape, row[name]);
  if (!bytes) return bad_line("\"" + name + "\" does not fit the table: " + bytes.error().detail);
  return std::move(*bytes);
}

base::Result<const service::TableInfo*> read_table_name(const nlohmann::json& row, const std::vector<service::TableInfo>& catalog) {
  if (!row.contains("table") || !row["table"].is_string()) return bad_line("the row needs the name of its \"table\"");
  const auto name = row["table"].get<std::string>();
  if (const service::TableInfo* const table = service::find_table(catalog, name)) return table;
  std::vector<std::string> names;
  names.reserve(catalog.size());
  for (const service::TableInfo& table : catalog) names.push_back(table.name);
  return bad_line("this build has no table " + row["table"].dump() + runs::suggestion(name, names));
}

base::Result<EditLine> read_edit_line(const nlohmann::json& row, const std::vector<service::TableInfo>& catalog) {
  const std::vector<std::string> known = {"table", "key", "raw_key", "value", "raw_value", "expect", "raw_expect", "erase", "accept_loss"};
  for (const auto& item : row.items()) {
    if (std::ranges::count(known, item.key()) > 0) continue;
    return bad_line("\"" + base::escaped(item.key()) + "\" is none of table, key, value, expect and erase" +
                    runs::suggestion(item.key(), known));
  }
  for (const std::string name : {"erase", "accept_loss"}) {
    if (row.contains(name) && !row[name].is_boolean()) return bad_line("\"" + name + "\" must be true or false, without quotes");
  }
  const base::Result<const service::TableInfo*> found = read_table_name(row, catalog);
  if (!found) return base::fail(found.error());
  const service::TableInfo& table = **found;

  const base::Result<std::optional<std::string>> key = read_part(row, "key", table.key);
  const base::Result<std::optional<std::string>> value = read_part(row, "value", table.value);
  const base::Result<std::optional<std::string>> expected = read_part(row, "expect", table.value);
  for (const auto* const part : {&key, &value, &expected}) {
    if (!*part) return base::fail(part->error());
  }
  if (!*key && table.key.kind != service::Shape::Kind::nothing) return bad_line("the row needs a \"key\"");

  EditLine line{
      0, &table, key->value_or(""), value->value_or(""), *expected, *expected || row.contains("expect"), row.value("accept_loss", false)};
  if (!row.value("erase", false)) {
    if (!*value && table.value.kind != service::Shape::Kind::nothing) return bad_line(R"(the row needs a "value", or "erase": true)");
    return line;
  }
  // A dumped line to which the operator has added "erase" says which row is meant.
  line.value.reset();
  if (*value && !std::exchange(line.has_expectation, true)) line.expected = *value;
  return line;
}

}  // namespace

base::Result<std::vector<EditLine>> parse_edit_file(std::string_view text, const std::vector<service::TableInfo>& catalog) {
  std::vector<EditLine> lines;
  std::size_t number = 1;
  const auto skip = [&](std::size_t size) {
    number += static_cast<std::size_t>(std::ranges::count(text.substr(0, size), '\n'));
    text.remove_prefix(std::min(size, text.size()));
  };
  const auto refuse = [&number](const std::string& why) { return bad_line("line " + std::to_string(number) + ": " + why); };

  bool is_in_array = false;
  constexpr std::string_view kBetweenRows = " \t\n,";
  for (skip(text.find_first_not_of(kBetweenRows)); !text.empty(); skip(text.find_first_not_of(kBetweenRows))) {
    if (text.starts_with('#') || text.starts_with("//")) {
      skip(text.find('\n'));
      continue;
    }
    if (text.starts_with(is_in_array ? ']' : '[')) {
      is_in_array = !is_in_array;
      skip(1);
      continue;
    }
    if (lines.size() == kEditLinesMax) return refuse("the file has more than 1000 rows; keep only those that must change");
    const base::Result<std::size_t> size = object_size(text);
    const base::Result<nlohmann::json> json = size ? parse_object(text.substr(0, *size)) : base::fail(size.error());
    base::Result<EditLine> line = json ? read_edit_line(*json, catalog) : base::fail(json.error());
    if (!line) return refuse(line.error().detail);
    for (const EditLine& earlier : lines) {
      if (earlier.table == line->table && earlier.key == line->key)
        return refuse("line " + std::to_string(earlier.number) + " has the same key");
    }
    lines.emplace_back(std::move(*line)).number = number;
    skip(*size);
  }
  if (is_in_array) return refuse("the array is not closed, so the file may be incomplete");
  if (lines.empty()) return bad_line("it has no rows");
  return lines;
}

bool is_changed_by_json(const service::Shape& shape, const std::string& value) {
  if (shape.kind != service::Shape::Kind::message) return false;
  const std::unique_ptr<google::protobuf::Message> message(shape.prototype->New());
  std::string dumped = R"({"table":"")";
  if (!lockstep::detail::parse_message(value, *message) || !service::append_json_member(dumped, "value", shape, value)) return false;
  const base::Result<nlohmann::json> row = parse_object(dumped + "}");
  const base::Result<std::string> again = row ? encode_value(shape, (*row)["value"]) : base::fail(row.error());
  return !again || *again != lockstep::detail::encode(*message);
}

}  // namespace shell::evolution
