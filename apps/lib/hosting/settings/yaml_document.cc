#include "apps/lib/hosting/settings/yaml_document.h"

#include <yaml.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "apps/lib/hosting/settings/yaml_repairs.h"
#include "core/base/assert.h"
#include "core/base/format.h"
#include "core/base/utf8.h"
#include "core/rpc/base64.h"

namespace hosting::inline lockstep_internal {
namespace {

// Far more than any configuration needs. Aliases can expand a few lines without end, so every copy counts.
constexpr std::size_t kExpandedBytesMax = 8U << 20U;
constexpr std::size_t kNodeBytes = 256;
constexpr std::size_t kDepthMax = 100;
constexpr std::size_t kTagDirectivesMax = 100;  // libyaml compares each with all others
constexpr std::string_view kTooMuch = "the configuration is too large or too deeply nested";

// Text that is copied from a web page has these in place of ASCII. YAML would silently make them part of a key or a value.
constexpr std::string_view kTypographicQuotes[] = {"\u2018", "\u2019", "\u201A", "\u201C", "\u201D", "\u201E"};
constexpr std::string_view kSpecialSpaces[] = {"\u00A0", "\u2007", "\u202F", "\u200B", "\uFEFF"};
constexpr std::string_view kRetype =
    "this line has a typographic quote, a no-break space or an invisible character; retype it with ASCII quotes and spaces";

bool has_typographic(std::string_view text) {
  const auto is_in_text = [text](std::string_view character) { return text.contains(character); };
  return std::ranges::any_of(kTypographicQuotes, is_in_text) || std::ranges::any_of(kSpecialSpaces, is_in_text);
}

// Whether such a character in an unquoted value was meant as syntax: as an opening quote, or as white space around the value.
bool has_typographic_syntax(std::string_view value) {
  const auto ends_value = [value](std::string_view space) { return value.ends_with(space) || value.contains(std::string(space) + "#"); };
  return has_typographic(value.substr(0, base::utf8_length(value))) || std::ranges::any_of(kSpecialSpaces, ends_value);
}

std::string_view view_of(const yaml_char_t* text) { return text == nullptr ? "" : reinterpret_cast<const char*>(text); }

// One attempt to read a text. The methods that return bool have set the error when they return false.
class YamlParser {
 public:
  explicit YamlParser(std::string_view text) : text_(text) {
    ASSERT(yaml_parser_initialize(&parser_) == 1);
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()), text.size());
  }
  YamlParser(const YamlParser&) = delete;
  YamlParser& operator=(const YamlParser&) = delete;
  ~YamlParser() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }

  std::optional<Document> parse() {
    if (!check_directives() || !next() || !next()) return std::nullopt;
    Setting& root = document_.root;
    if (event_.type == YAML_DOCUMENT_START_EVENT) {
      if (!next() || !read_node(root, 0) || !next()) return std::nullopt;
      if (root.kind != Setting::Kind::map && root.kind != Setting::Kind::nothing) {
        fail(root.line, "expected a map of settings");
        return std::nullopt;
      }
      find_rest();
    }
    root.kind = Setting::Kind::map;
    return std::move(document_);
  }

  std::size_t error_line() const { return error_line_; }
  const std::string& error() const { return error_; }

 private:
  std::size_t line() const { return event_.start_mark.line + 1; }

  bool fail(std::size_t at, std::string_view what) {
    error_line_ = at;
    error_ = what;
    return false;
  }

  bool check_directives() {
    std::size_t count = 0;
    for (std::size_t at = text_.find("%TAG"); at != std::string_view::npos; at = text_.find("%TAG", at + 1)) ++count;
    return count <= kTagDirectivesMax || fail(1, kTooMuch);
  }

  bool next() {
    yaml_event_delete(&event_);
    if (yaml_parser_parse(&parser_, &event_) == 1) return true;
    const std::string_view problem = parser_.problem == nullptr ? "out of memory" : parser_.problem;
    if (parser_.error == YAML_READER_ERROR) {
      const std::string_view before = text_.substr(0, parser_.problem_offset);
      return fail(1 + static_cast<std::size_t>(std::count(before.begin(), before.end(), '\n')), problem);
    }
    if (problem == "found unexpected end of stream")
      return fail(parser_.context_mark.line + 1, "the quoted string that starts here is not closed");
    const bool is_noticed_late = problem == "could not find expected ':'";
    return fail((is_noticed_late ? parser_.context_mark : parser_.problem_mark).line + 1, problem);
  }

  bool charge(std::size_t bytes, std::size_t depth) {
    expanded_bytes_ += kNodeBytes + bytes;
    return (expanded_bytes_ <= kExpandedBytesMax && depth <= kDepthMax) || fail(line(), kTooMuch);
  }

  // Copies a node without the anchors, which stay with the original.
  bool copy(const Setting& from, Setting& to, std::size_t depth) {
    if (!charge(from.key.size() + from.text.size(), depth)) return false;
    to = {.key = from.key, .line = from.line, .kind = from.kind, .text = from.text, .is_merged = from.is_merged};
    return std::all_of(from.parts.begin(), from.parts.end(),
                       [&](const Setting& part) { return copy(part, to.parts.emplace_back(), depth + 1); });
  }

  // Reads one YAML node, from the current event to the node's last event.
  bool read_node(Setting& out, std::size_t depth) {
    if (event_.type == YAML_ALIAS_EVENT) return read_alias(out, depth);
    const bool is_scalar = event_.type == YAML_SCALAR_EVENT;
    const bool is_map = event_.type == YAML_MAPPING_START_EVENT;
    const auto& data = event_.data;
    out.line = line();
    out.anchor = view_of(is_scalar ? data.scalar.anchor : is_map ? data.mapping_start.anchor : data.sequence_start.anchor);
    const std::string_view tag = view_of(is_scalar ? data.scalar.tag : is_map ? data.mapping_start.tag : data.sequence_start.tag);
    if (!charge(tag.size(), depth)) return false;
    if (!out.anchor.empty()) anchors_[out.anchor].reset();
    if (!(is_scalar ? read_scalar(out, tag) : is_map ? read_map(out, depth) : read_list(out, depth))) return false;
    // An inner node may have taken the name meanwhile.
    return out.anchor.empty() || anchors_[out.anchor].has_value() || copy(out, anchors_[out.anchor].emplace(), depth);
  }

  bool read_alias(Setting& out, std::size_t depth) {
    const std::string name(view_of(event_.data.alias.anchor));
    const auto found = anchors_.find(name);
    if (found == anchors_.end()) return fail(line(), "*" + name + " needs an anchor &" + name + " before it; quote it if it is text");
    if (!found->second) return fail(line(), "the anchor &" + name + " contains itself");
    document_.aliases.insert(name);
    if (!copy(*found->second, out, depth)) return false;
    out.line = line();
    return true;
  }

  // Numbers and booleans stay text: the flag decides what it accepts.
  bool read_scalar(Setting& out, std::string_view tag) {
    const auto& scalar = event_.data.scalar;
    std::string text(reinterpret_cast<const char*>(scalar.value), scalar.length);
    const bool is_plain = scalar.style == YAML_PLAIN_SCALAR_STYLE;
    if (is_plain && has_typographic_syntax(text)) return fail(line(), kRetype);
    const bool spells_null = text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL";
    if (tag == YAML_NULL_TAG) return spells_null || fail(line(), "a value with the tag !!null must be empty");
    if (tag.empty() && is_plain && spells_null) return true;
    if (tag == "tag:yaml.org,2002:binary") {
      std::erase(text, '\n');
      std::optional<std::string> bytes = rpc::base64_decode(text);
      if (!bytes) return fail(line(), "a value with the tag !!binary must be base64");
      text = std::move(*bytes);
    }
    out.kind = Setting::Kind::text;
    out.text = std::move(text);
    return true;
  }

  bool read_list(Setting& out, std::size_t depth) {
    out.kind = Setting::Kind::list;
    while (next()) {
      if (event_.type == YAML_SEQUENCE_END_EVENT) return true;
      if (!read_node(out.parts.emplace_back(), depth + 1)) return false;
    }
    return false;
  }

  bool read_map(Setting& out, std::size_t depth) {
    out.kind = Setting::Kind::map;
    while (next()) {
      if (event_.type == YAML_MAPPING_END_EVENT) return true;
      const auto& scalar = event_.data.scalar;
      const bool may_merge =
          event_.type == YAML_SCALAR_EVENT && (scalar.plain_implicit != 0 || view_of(scalar.tag) == "tag:yaml.org,2002:merge");
      Setting key;
      Setting value;
      if (!read_node(key, depth + 1)) return false;
      if (key.kind != Setting::Kind::text) return fail(key.line, "a key must be a plain string");
      if (has_typographic(key.text)) return fail(key.line, kRetype);
      if (!next() || !read_node(value, depth + 1)) return false;
      value.key = std::move(key.text);
      value.line = key.line;
      if (!may_merge || value.key != "<<") out.parts.push_back(std::move(value));
      else if (!merge(value, out)) return false;
    }
    return false;
  }

  // etcd's precedence, which is not YAML's: merged keys also replace the keys above the `<<`. In a list the first map wins.
  bool merge(Setting& value, Setting& out) {
    const auto add = [&](Setting& map) {
      if (map.kind != Setting::Kind::map) return fail(value.line, "<< needs a map, or a list of maps");
      for (Setting& part : map.parts) out.parts.emplace_back(std::move(part)).is_merged = true;
      return true;
    };
    return value.kind == Setting::Kind::list ? std::all_of(value.parts.rbegin(), value.parts.rend(), add) : add(value);
  }

  // Skips empty documents.
  void find_rest() {
    std::size_t characters = event_.end_mark.index;
    while (next()) {
      if (event_.type == YAML_STREAM_END_EVENT) return;
      if (event_.type == YAML_DOCUMENT_START_EVENT || event_.type == YAML_DOCUMENT_END_EVENT) continue;
      if (event_.type == YAML_SCALAR_EVENT && event_.data.scalar.length == 0) continue;
      error_line_ = line();
      break;
    }
    document_.rest_line = std::exchange(error_line_, 0);
    std::string_view rest = text_;
    for (; characters > 0 && !rest.empty(); --characters) rest.remove_prefix(base::utf8_length(rest));
    document_.rest = rest;
  }

  const std::string_view text_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  Document document_;
  std::map<std::string, std::optional<Setting>> anchors_;  // nullopt: its node has not ended yet
  std::size_t expanded_bytes_ = 0;
  std::size_t error_line_ = 0;
  std::string error_;
};

std::string_view line_in(std::string_view text, std::size_t number) {
  for (; number > 1 && !text.empty(); --number) text.remove_prefix(std::min(text.find('\n'), text.size() - 1) + 1);
  return text.substr(0, text.find('\n'));
}

// Returns advice for the most common errors in such a line, or an empty string.
std::string hint_for(std::string_view line) {
  const std::string_view word = line.substr(std::min(line.find_first_not_of(" \t"), line.size()));
  const std::size_t end = word.find_first_of(":= \t");
  if (has_typographic(line.substr(0, line.find(" #")))) return "retype typographic quotes and no-break spaces in ASCII";
  if (line.find('\t') < line.find_first_not_of(" \t")) return "indent with spaces, not tabs";
  if (word.starts_with("```")) return "remove the Markdown code fence";
  if (word.starts_with("//") || word.starts_with("/*")) return "begin a comment with #";
  if (end == std::string_view::npos) return "";
  if (word[end] == '=') return "write `key: value`; KEY=value lines belong in an environment file, such as systemd's EnvironmentFile=";
  if (word[end] == ':' && end + 1 < word.size() && word[end + 1] != ' ' && word[end + 1] != '\t') return "add a space after the colon";
  return "";
}

std::unexpected<base::Error> fail_at(const std::string& text, std::size_t line, const std::string& what) {
  const std::string error = base::format("line {}: {}", line, what);
  if (what == kRetype) return base::fail(base::Code::invalid, error);

  // The parser may notice an error one line late.
  std::string hint = hint_for(line_in(text, line));
  if (hint.empty() && line > 1) hint = hint_for(line_in(text, line - 1));
  if (hint.empty() && text.starts_with("//")) hint = hint_for(line_in(text, 1));
  return base::fail(base::Code::invalid, hint.empty() ? error : error + "; " + hint);
}

}  // namespace

// Parses the unchanged text first, so a valid file keeps every character of its values. Then tries each repair once, if it matches the
// error.
base::Result<Document> parse_yaml(const std::string& text) {
  struct Repair {
    std::string_view error;  // a part of it
    std::string (*apply)(std::string_view);
  };
  std::vector<Repair> repairs = {
      {"escape", &with_yaml_escapes}, {"unexpected ':'", &with_spaces_after_colons}, {"", &with_spaces_for_tabs}};
  std::string repaired = text;
  std::size_t error_line = 0;  // the line of the error in the attempt that got furthest
  std::string error;
  for (bool has_changed = true; has_changed;) {
    YamlParser parser(repaired);
    if (std::optional<Document> document = parser.parse()) return std::move(*document);
    if (parser.error_line() >= error_line) {
      error_line = parser.error_line();
      error = parser.error();
    }
    has_changed = false;
    for (auto repair = repairs.begin(); repair != repairs.end(); ++repair) {
      if (parser.error().find(repair->error) == std::string::npos) continue;
      const std::string before = std::exchange(repaired, repair->apply(repaired));
      has_changed = before != repaired;
      if (!has_changed) continue;
      repairs.erase(repair);
      break;
    }
  }
  return fail_at(text, error_line, error);
}

}  // namespace hosting
