#include "apps/lib/hosting/evolution/edit_file.h"

#include <algorithm>
#include <map>
#include <utility>

#include "apps/lib/runs/flags.h"
#include "core/base/text.h"
#include "core/node/gateway/json_syntax.h"
#include "core/node/gateway/json_tree.h"
#include "core/rpc/base64.h"
#include "core/service/canonical_any.h"
#include "core/service/inspect/datum.h"
#include "core/service/inspect/row_encoder.h"
#include "core/service/inspect/row_json.h"
#include "lockstep/encoding.h"

namespace hosting::evolution::inline lockstep_internal {

namespace {

constexpr std::size_t kEditLinesMax = 1000;

using JsonMembers = std::map<std::string, node::JsonValue>;

std::unexpected<base::Error> bad_line(std::string why) { return base::fail(base::Code::invalid, std::move(why)); }

// Returns the object at the front of the text.
base::Result<std::string_view> first_object(std::string_view text) {
  if (text.front() != '{')
    return bad_line("expected a row as `dump` prints it, not " + base::escaped(text.substr(0, text.find('\n')).substr(0, 40)));
  base::Result<std::string_view> object = node::well_formed_json(text);
  if (object) return object;
  return bad_line("the row is not valid JSON (" + object.error().detail +
                  "); look for a quote or a bracket that is not closed, and use straight double quotes, also around NaN and Infinity, "
                  "no comments, and no comma before a bracket");
}

base::Result<JsonMembers> members_of(const node::JsonValue& object) {
  if (!object.is_object()) return bad_line("expected an object, but found " + object.excerpt());
  JsonMembers members;
  for (const node::JsonValue member : object) {
    const base::Result<std::string> name = member.name();
    if (!name) return base::fail(name.error());
    if (!members.emplace(*name, member).second) return bad_line("the row has \"" + base::escaped(*name) + "\" twice");
  }
  return members;
}

// Only the library's own tuples have names, and the only one that can be edited is an outbox's.
base::Result<std::string> encode_value(const service::Shape& shape, const node::JsonValue& json) {
  if (shape.elements.empty() || shape.elements.front().name.empty()) return service::encode_json(shape, json);
  const base::Result<JsonMembers> members = members_of(json);
  if (!members) return base::fail(members.error());
  if (!members->contains("delivery_key") || !members->contains("request")) return bad_line("it needs a delivery_key and a request");
  base::Result<std::string> key = members->at("delivery_key").string();
  if (!key) return key;
  const base::Result<std::string> request = service::encode_json(shape.elements.back(), members->at("request"));
  return request ? lockstep::detail::encode(std::pair(*key, *request)) : request;
}

// Returns nullopt if the row has neither NAME nor raw_NAME.
base::Result<std::optional<std::string>> read_part(const JsonMembers& row, const std::string& name, const service::Shape& shape) {
  const auto raw = row.find("raw_" + name);
  if (raw != row.end() && row.contains(name)) return bad_line("the row has both \"" + name + "\" and \"raw_" + name + "\"; keep one");
  if (raw != row.end()) {
    const base::Result<std::string> text = raw->second.string();
    std::optional<std::string> bytes = text ? rpc::base64_decode(*text) : std::nullopt;
    if (!bytes) return bad_line("\"raw_" + name + "\" is not base64");
    return bytes;
  }
  if (!row.contains(name) || row.at(name).is_null()) return std::nullopt;
  base::Result<std::string> bytes = encode_value(shape, row.at(name));
  if (!bytes) return bad_line("\"" + name + "\" does not fit the table: " + bytes.error().detail);
  return std::move(*bytes);
}

bool is_true(const JsonMembers& row, const std::string& name) { return row.contains(name) && row.at(name).text() == "true"; }

base::Result<const service::TableInfo*> read_table_name(const JsonMembers& row, const std::vector<service::TableInfo>& catalog) {
  if (!row.contains("table") || !row.at("table").string()) return bad_line("the row needs the name of its \"table\"");
  const std::string name = *row.at("table").string();
  if (const service::TableInfo* const table = service::find_table(catalog, name)) return table;
  std::vector<std::string> names;
  names.reserve(catalog.size());
  for (const service::TableInfo& table : catalog) names.push_back(table.name);
  return bad_line("this build has no table " + row.at("table").excerpt() + runs::suggestion(name, names));
}

base::Result<EditLine> read_edit_line(std::string_view object, const std::vector<service::TableInfo>& catalog) {
  const base::Result<node::JsonTree> tree = node::JsonTree::parse(object);
  if (!tree) return bad_line("the row is nested too deeply");  // its syntax has been checked
  const base::Result<JsonMembers> members = members_of(tree->root());
  if (!members) return base::fail(members.error());
  const JsonMembers& row = *members;

  const std::vector<std::string> known = {"table", "key", "raw_key", "value", "raw_value", "expect", "raw_expect", "erase", "accept_loss"};
  for (const auto& item : row) {
    if (std::ranges::count(known, item.first) > 0) continue;
    return bad_line("\"" + base::escaped(item.first) + "\" is none of table, key, value, expect and erase" +
                    runs::suggestion(item.first, known));
  }
  for (const std::string name : {"erase", "accept_loss"}) {
    if (row.contains(name) && !row.at(name).is_boolean()) return bad_line("\"" + name + "\" must be true or false, without quotes");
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

  EditLine line{.table = &table,
                .key = key->value_or(""),
                .value = value->value_or(""),
                .expected = *expected,
                .has_expectation = *expected || row.contains("expect"),
                .accepts_loss = is_true(row, "accept_loss"),
                .has_raw_key = row.contains("raw_key"),
                .has_raw_value = row.contains("raw_value")};
  if (!is_true(row, "erase")) {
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
    const base::Result<std::string_view> object = first_object(text);
    base::Result<EditLine> line = object ? read_edit_line(*object, catalog) : base::fail(object.error());
    if (!line) return refuse(line.error().detail);
    for (const EditLine& earlier : lines) {
      if (earlier.table == line->table && earlier.key == line->key)
        return refuse("line " + std::to_string(earlier.number) + " has the same key");
    }
    lines.emplace_back(std::move(*line)).number = number;
    skip(object->size());
  }
  if (is_in_array) return refuse("the array is not closed, so the file may be incomplete");
  if (lines.empty()) return bad_line("it has no rows");
  return lines;
}

std::string canonical_value(const service::Shape& shape, const std::string& value) {
  const std::optional<std::vector<service::Datum>> data = service::decode_data(shape, value);
  if (!data || data->empty() || data->back().shape->kind != service::Shape::Kind::message) return value;
  const service::Datum& message = data->back();  // nothing follows one
  return value.substr(0, value.size() - message.bytes.size()) + service::with_canonical_any(*message.shape->prototype, message.bytes);
}

bool is_changed_by_json(const service::Shape& shape, const std::string& value) {
  if (shape.kind != service::Shape::Kind::message) return false;
  std::string dumped = R"({"table":"")";
  if (!service::append_json_member(dumped, "value", shape, value)) return false;
  dumped += '}';
  const base::Result<node::JsonTree> tree = node::JsonTree::parse(dumped);
  const base::Result<JsonMembers> row = tree ? members_of(tree->root()) : base::fail(tree.error());
  const base::Result<std::string> again = row ? encode_value(shape, row->at("value")) : base::fail(row.error());
  return !again || *again != canonical_value(shape, value);
}

}  // namespace hosting::evolution
