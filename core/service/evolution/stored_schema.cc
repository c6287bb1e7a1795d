#include "core/service/evolution/stored_schema.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/hash.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace service::inline lockstep_internal {

namespace {

// An attribute that has its default is omitted.
std::string attribute(std::string_view name, const std::string& value) {
  return value.empty() ? "" : " " + std::string(name) + "=" + value;
}

std::string attribute(std::string_view name, std::uint64_t value, std::uint64_t fallback) {
  return value == fallback ? "" : attribute(name, std::to_string(value));
}

std::string enum_lines(const StoredEnum& values, const std::string& place = {}) {
  std::string lines;
  for (const auto& [name, value] : values) {
    lines += (place.empty() ? "    enum " : "  enum ") + name + " " + std::to_string(value.number) + attribute("of", value.type) +
             attribute("place", place);
    lines += value.is_removed ? " removed\n" : "\n";
  }
  return lines;
}

std::string method_line(const std::string& keyword, const std::string& name, const StoredMethod& method) {
  return keyword + " " + name + attribute("request", method.request) + attribute("response", method.response) +
         attribute("until", method.until, kNoVersion) + "\n";
}

std::string table_line(const std::string& name, const StoredTable& table) {
  std::string line = std::string(to_text(table.kind)) + " " + name;
  line += attribute("key", table.key) + attribute("value", table.value) + attribute("response", table.response);
  line += attribute("table", table.table) + attribute("target", table.target) + attribute("since", table.since, 1);
  line += std::string(table.is_unique ? " unique" : "") + (table.is_optional ? " optional" : "") + (table.is_removed ? " removed" : "");
  line += attribute("fallbacks", table.options.fallback_count, 0) + (table.options.keeps_indexes ? " keeps-indexes" : "");
  line += attribute("dropped", table.dropped_since, kNoVersion) + (table.discards_work ? " discard" : "");
  for (const std::string& tasks : table.unrelated_tasks) line += attribute("despite", tasks);
  line += "\n";
  for (const auto& [place, values] : table.enums) line += enum_lines(values, place);
  return line;
}

// The words of one line. Each function removes those that it reads.
class SchemaLine {
 public:
  explicit SchemaLine(std::string_view text) {
    while (!(text = base::trimmed(text)).empty() && text.front() != '#') {
      text.remove_prefix(words_.emplace_back(text.substr(0, text.find_first_of(" \t"))).size());
    }
  }

  bool is_understood() const { return words_.empty() && is_valid_; }

  std::string required_word() {
    is_valid_ = is_valid_ && !words_.empty();
    return text("");
  }

  bool flag(std::string_view name) { return std::erase(words_, name) > 0; }

  // The rest of the first word with this prefix, or an empty string.
  std::string text(std::string_view prefix) {
    const auto found = std::ranges::find_if(words_, [prefix](std::string_view one) { return one.starts_with(prefix); });
    if (found == words_.end()) return {};
    std::string rest(found->substr(prefix.size()));
    words_.erase(found);
    return rest;
  }

  template <typename Integer>
  Integer number(std::string_view prefix, Integer fallback, int radix = 10) {
    const std::string digits = text(prefix);
    if (digits.empty()) return fallback;
    const std::optional<Integer> value = base::parse_number<Integer>(digits, radix);
    is_valid_ = is_valid_ && value.has_value();
    return value.value_or(fallback);
  }

 private:
  std::vector<std::string_view> words_;
  bool is_valid_ = true;
};

StoredTable read_table(TableKind kind, SchemaLine& line) {
  StoredTable table{.kind = kind,
                    .key = line.text("key="),
                    .value = line.text("value="),
                    .response = line.text("response="),
                    .table = line.text("table="),
                    .since = line.number("since=", 1U),
                    .is_unique = line.flag("unique"),
                    .dropped_since = line.number("dropped=", kNoVersion),
                    .discards_work = line.flag("discard"),
                    .target = line.text("target="),
                    .options = {line.number<std::size_t>("fallbacks=", 0), line.flag("keeps-indexes")},
                    .is_optional = line.flag("optional"),
                    .is_removed = line.flag("removed")};
  for (std::string tasks; !(tasks = line.text("despite=")).empty();) table.unrelated_tasks.insert(tasks);
  return table;
}

// The last line of each kind, to which the indented lines belong.
struct OpenLines {
  StoredTable* table = nullptr;
  StoredMessage* message = nullptr;
  StoredField* field = nullptr;
};

bool read_field(SchemaLine& line, OpenLines& open) {
  const int number = line.number("", 0);
  StoredField field{line.required_word(), line.required_word(), line.required_word(), line.text("oneof="), line.flag("group")};
  field.json_name = line.text("json=");
  field.is_removed = line.flag("removed");
  field.default_value = line.text("default=");
  field.is_extension = line.flag("extension");
  if (open.message == nullptr) return false;
  const auto [added, is_new] = open.message->emplace(number, std::move(field));
  open.field = &added->second;
  return is_new;
}

bool read_enum_value(SchemaLine& line, const OpenLines& open) {
  const std::string name = line.required_word();
  const StoredEnumValue value{line.number("", 0), line.flag("removed"), line.text("of=")};
  const std::string place = line.text("place=");
  if (place.empty()) return open.field != nullptr && open.field->values.emplace(name, value).second;
  return open.table != nullptr && open.table->enums[place].emplace(name, value).second;
}

// Returns false if the keyword is unknown or misplaced, or if the line repeats a name.
bool read_schema_line(const std::string& keyword, SchemaLine& line, StoredSchema& schema, OpenLines& open) {
  if (keyword == "field") return read_field(line, open);
  if (keyword == "enum") return read_enum_value(line, open);
  open = {};
  if (keyword == "build") {
    schema.builds.push_back({line.number<std::uint64_t>("", 0, 16), line.number("version=", 1U)});
    return true;
  }

  const std::string name = line.required_word();
  if (keyword == "service") {
    schema.version = line.number("version=", 0U);
    schema.oldest_version = line.number("oldest=", 1U);
    schema.generation = line.number<std::uint64_t>("generation=", 0);
    schema.keys_since = line.number("idempotency-keys=", kNoVersion);
    return std::exchange(schema.service, name).empty() && schema.version > 0;
  }
  if (keyword == "write" || keyword == "read") {
    const StoredMethod method{line.text("request="), line.number("until=", kNoVersion), line.text("response=")};
    return (keyword == "write" ? schema.writes : schema.reads).emplace(name, method).second;
  }
  if (keyword == "hook") return schema.hooks.emplace(name, line.number("version=", 1U)).second;
  if (keyword == "message") {
    const auto [added, is_new] = schema.messages.try_emplace(name);
    open.message = &added->second;
    return is_new;
  }
  for (std::uint8_t kind = 0; TableKind{kind} <= TableKind::unknown; ++kind) {
    if (keyword != to_text(TableKind{kind})) continue;
    const auto [added, is_new] = schema.tables.emplace(name, read_table(TableKind{kind}, line));
    open.table = &added->second;
    return is_new;
  }
  return false;
}

base::Status check_types(const StoredSchema& schema) {
  std::vector<std::string_view> types;
  for (const auto& [name, table] : schema.tables) types.insert(types.end(), {table.key, table.value, table.response});
  for (const auto& [name, method] : schema.writes) types.insert(types.end(), {method.request, method.response});
  for (const auto& [name, method] : schema.reads) types.insert(types.end(), {method.request, method.response});
  for (const auto& [name, message] : schema.messages) {
    for (const auto& [number, field] : message) types.emplace_back(field.type);
  }
  for (const std::string_view type : types) {
    if (is_message_type(type) && !schema.messages.contains(type))
      return base::fail(base::Code::invalid, "it lacks the message " + base::escaped(type));
  }
  return {};
}

}  // namespace

const StoredTable* StoredSchema::find(std::string_view table) const {
  const auto found = tables.find(table);
  return found != tables.end() ? &found->second : nullptr;
}

std::string_view declared_name(std::string_view table) {
  const std::size_t dot = table.find('.');
  return is_internal_table(table) && dot != std::string_view::npos ? table.substr(1, dot - 1) : table;
}

bool StoredSchema::is_dropped(std::string_view table) const {
  const StoredTable* const found = find(declared_name(table));
  return found != nullptr && found->dropped_since <= version;
}

bool StoredSchema::is_abandoned(std::string_view migration) const {
  const StoredTable* const copy = find(migration);
  if (copy == nullptr || copy->kind != TableKind::copy) return false;
  const StoredTable* const source = find(copy->table);
  const StoredTable* const target = find(copy->target);
  return source != nullptr && target != nullptr && target->dropped_since == copy->since + 1 && source->dropped_since > copy->since + 1;
}

bool StoredSchema::is_retired(std::string_view method) const {
  const auto found = writes.find(method);
  return found != writes.end() && found->second.until <= version;
}

std::uint64_t StoredSchema::hash() const { return base::hash64(to_text(*this)); }

std::string to_text(const StoredSchema& schema) {
  std::string text = "lockstep-schema " + std::to_string(static_cast<int>(schema.format)) + "\n";
  text += "service " + schema.service + attribute("version", schema.version, 0) + attribute("oldest", schema.oldest_version, 1) +
          attribute("generation", schema.generation, 0) + attribute("idempotency-keys", schema.keys_since, kNoVersion) + "\n";
  for (const StoredBuild& build : schema.builds) text += "build " + base::hex(build.hash) + attribute("version", build.version, 0) + "\n";
  for (const auto& [name, table] : schema.tables) text += table_line(name, table);
  for (const auto& [name, version] : schema.hooks) text += "hook " + name + attribute("version", version, 0) + "\n";
  for (const auto& [name, method] : schema.writes) text += method_line("write", name, method);
  for (const auto& [name, method] : schema.reads) text += method_line("read", name, method);
  for (const auto& [name, message] : schema.messages) {
    text += "message " + name + "\n";
    for (const auto& [number, field] : message) {
      text += "  field " + std::to_string(number) + " " + field.name + " " + field.type + " " + field.label;
      text += attribute("oneof", field.oneof) + (field.is_group ? " group" : "") + attribute("json", field.json_name);
      text += attribute("default", field.default_value) + (field.is_extension ? " extension" : "");
      text += (field.is_removed ? " removed\n" : "\n") + enum_lines(field.values);
    }
  }
  return text + "end\n";
}

base::Result<StoredSchema> parse_schema(std::string_view text) {
  StoredSchema schema;
  OpenLines open;
  bool has_begun = false;
  bool has_ended = false;
  std::size_t number = 0;
  for (const std::string_view whole : base::split(text, '\n')) {
    ++number;
    const auto refuse = [&](const std::string& why) {
      return base::fail(base::Code::invalid, "line " + std::to_string(number) + " " + why + ": " + base::escaped(whole.substr(0, 100)));
    };
    SchemaLine line(whole);
    const std::string keyword = line.required_word();
    if (keyword.empty()) continue;
    if (has_ended) return refuse("follows the line `end`");

    if (!std::exchange(has_begun, true)) {
      if (keyword != "lockstep-schema") return refuse("is not the first line of a schema");
      const std::string format = line.required_word();
      if (format != "1" && format != "2") return refuse("names a format of a later release of Lockstep");
      schema.format = format == "1" ? SchemaFormat::first : SchemaFormat::with_history;
      continue;
    }
    has_ended = keyword == "end";
    if ((!has_ended && !read_schema_line(keyword, line, schema, open)) || !line.is_understood()) {
      return refuse("is malformed, or repeats an earlier line");
    }
  }
  if (!has_ended || schema.service.empty())
    return base::fail(base::Code::invalid, "it is incomplete: a line `service` or `end` is missing");
  if (const base::Status known = check_types(schema); !known) return base::fail(known.error());
  return schema;
}

}  // namespace service
