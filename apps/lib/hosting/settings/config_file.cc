#include "apps/lib/hosting/settings/config_file.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstring>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "apps/lib/hosting/settings/config_keys.h"
#include "apps/lib/hosting/settings/file_text.h"
#include "apps/lib/hosting/settings/small_file.h"
#include "apps/lib/hosting/settings/values.h"
#include "apps/lib/hosting/settings/yaml_document.h"
#include "core/base/number.h"
#include "core/base/text.h"

namespace hosting::inline lockstep_internal {
namespace {

constexpr std::size_t kGuessesMax = 50;  // each takes about a millisecond
constexpr std::string_view kRemoveOne = "; remove one of them";

bool is_any_of(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::find(words.begin(), words.end(), base::lower(text)) != words.end();
}

// Converts an integer in any YAML notation (+16, 0x1_0, 16.0, 1.6e+01) to decimal.
std::optional<std::string> whole_number_of(std::string text) {
  if (text.find_first_of("0123456789+-.") != 0) return std::nullopt;
  std::erase(text, '_');
  if (const std::optional<std::int64_t> number = parse_number(text)) return std::to_string(*number);
  if (const std::optional<std::uint64_t> count = parse_count(text)) return std::to_string(*count);
  const std::optional<double> number = base::parse_number<double>(std::string_view(text).substr(text.starts_with('+') ? 1 : 0));
  if (!number) return std::nullopt;
  std::array<char, 24> digits{};
  const auto written = std::to_chars(digits.data(), digits.data() + digits.size(), *number, std::chars_format::fixed);
  if (written.ec != std::errc()) return std::nullopt;
  std::string whole(digits.data(), written.ptr);
  return parse_number(whole) || parse_count(whole) ? std::optional(std::move(whole)) : std::nullopt;
}

// Converts a YAML value to the syntax of the command line.
std::string value_for(Kind kind, std::string_view text) {
  if (kind == Kind::text) return std::string(text);
  std::string value(base::trimmed(text));
  if (kind == Kind::boolean) {
    if (is_any_of(value, {"yes", "y", "on", "true"})) return "true";
    if (is_any_of(value, {"no", "n", "off", "false"})) return "false";
  }
  if (kind != Kind::count && kind != Kind::count32 && kind != Kind::size && kind != Kind::number && kind != Kind::duration) return value;
  const std::optional<std::string> number = whole_number_of(value);
  return number ? *number + (kind == Kind::duration ? "ns" : "") : value;
}

bool is_unset(const Setting& setting) {
  return setting.kind == Setting::Kind::nothing || (setting.kind == Setting::Kind::text && setting.text.empty());
}

// Whether more clients or members could connect without this key of a map such as client-transport-security.
bool restricts_access(const Setting& part) {
  if (base::lower(part.key) == "client-cert-auth") return parse_boolean(value_for(Kind::boolean, part.text)) == true;
  return is_any_of(part.key, {"trusted-ca-file", "allowed-cn", "allowed-hostname"}) && !(part.text.empty() && part.parts.empty());
}

class Reader {
 public:
  Reader(const Program& program, const std::string& path, const Document& document)
      : program_(program), document_(document), settings_(program) {
    settings_.file = path;
  }

  Parsed<Settings> read() {
    std::optional<Refusal> refused = read_map(document_.root, "");
    if (!refused) refused = ignore_rest();
    if (!refused) refused = first_ignored_;
    if (refused) return std::unexpected(std::move(*refused));
    // Each renamed key is inserted before the feature gates that are already set, so iterate in reverse.
    std::for_each(renamed_.rbegin(), renamed_.rend(), [this](const Setting* setting) { read_renamed(*setting); });
    if (document_.root.parts.empty()) settings_.warnings.push_back(settings_.file + " has no settings, so all of them have their defaults");
    return std::move(settings_);
  }

 private:
  std::string place(std::size_t line) const { return settings_.file + ":" + std::to_string(line) + ": "; }
  Refusal refusal(const Setting& setting, const std::string& why) const { return {ExitCode::failed, place(setting.line) + why}; }
  void warn(const Setting& setting, const std::string& what) { settings_.warnings.push_back(place(setting.line) + what); }

  // The file says something that has no effect. lockstepd must accept that, as etcd does. `remedy` is for a service, which refuses it.
  void ignore(std::size_t line, const std::string& what, std::string_view remedy) {
    if (program_.is_etcd()) settings_.warnings.push_back(place(line) + what);
    else if (!first_ignored_) first_ignored_ = Refusal{ExitCode::failed, (place(line) + what).append(remedy)};
  }

  // As in etcd, a repeated key replaces the earlier one as a whole, and keys that differ only in case are applied in byte order.
  std::optional<Refusal> read_map(const Setting& map, const std::string& section) {
    std::map<std::string, std::map<std::string_view, const Setting*>> spellings;
    for (const Setting& setting : map.parts) spellings[base::lower(setting.key)][setting.key] = &setting;
    for (const Setting& setting : map.parts) {
      const std::string path = section.empty() ? setting.key : section + "." + setting.key;
      const auto& alike = spellings[base::lower(setting.key)];
      if (const Setting* const last = alike.at(setting.key); last != &setting) {
        if (std::optional<Refusal> refused = ignore_replaced(setting, *last, is_section(path))) return refused;
      } else if (alike.begin()->second == &setting) {
        for (const auto& [key, one] : alike) {
          if (std::optional<Refusal> refused = is_section(path) ? read_section(*one, path) : read_setting(*one, section)) return refused;
        }
      }
    }
    return std::nullopt;
  }

  // Overriding a merged value is the purpose of merge keys. But replacing a map also drops its other keys, which is easy to overlook.
  std::optional<Refusal> ignore_replaced(const Setting& earlier, const Setting& last, bool is_known_map) {
    const std::string line = "line " + std::to_string(earlier.line);
    if (!earlier.is_merged) {
      const std::string what = last.key + (last.is_merged ? " is merged by a later <<" : " appears twice");
      ignore(last.line, what + "; this value overrides the one on " + line, last.is_merged ? "; write << first" : kRemoveOne);
    }
    if (!is_known_map) return std::nullopt;
    for (const Setting& part : earlier.parts) {
      const auto is_same = [&part](const Setting& other) {
        return other.key.size() == part.key.size() && base::lower(other.key) == base::lower(part.key);
      };
      if (!restricts_access(part) || !compared_.emplace(&last, base::lower(part.key), earlier.is_merged).second) continue;
      if (std::any_of(last.parts.begin(), last.parts.end(), is_same)) continue;
      const std::string what = part.key + " has no effect, since line " + std::to_string(last.line) + " replaces all of " + last.key;
      if (!earlier.is_merged && !last.is_merged) return refusal(part, what + "; join the two maps");
      ignore(part.line, what, "; repeat it there");
    }
    return std::nullopt;
  }

  std::optional<Refusal> ignore_rest() {
    if (document_.rest_line == 0) return std::nullopt;
    const std::string what = "a second YAML document starts here, but only the first one is read";
    if (base::lower(document_.rest).find("-transport-security") != std::string::npos) {
      return Refusal{ExitCode::failed, place(document_.rest_line) + what + "; move its TLS settings into the first one, or remove them"};
    }
    ignore(document_.rest_line, what, "; join the two");
    if (document_.rest.find(':') != std::string::npos) settings_.has_unknown_keys = true;
    return std::nullopt;
  }

  std::optional<Refusal> read_section(const Setting& setting, const std::string& path) {
    if (setting.kind == Setting::Kind::nothing) return std::nullopt;
    if (setting.kind != Setting::Kind::map) return refusal(setting, setting.key + " must be a map; indent its keys below it");
    return read_map(setting, path);
  }

  std::optional<Refusal> read_setting(const Setting& setting, const std::string& section) {
    const Flag* const flag = flag_of_key(program_, section, setting.key);
    if (section.empty() && program_.is_obsolete_key(base::lower(setting.key))) {
      if (setting.kind != Setting::Kind::nothing) warn(setting, "key " + setting.key + " has no effect since etcd 3.6");
    } else if (section.empty() && program_.successor_of(base::lower(setting.key))) {
      renamed_.push_back(&setting);
    } else if (flag == nullptr) {
      ignore_unknown(setting, section);
    } else if (setting.kind != Setting::Kind::nothing) {
      return is_go_section(section) ? read_go_field(setting, *flag) : read_value(setting, *flag);
    }
    return std::nullopt;
  }

  std::optional<Refusal> read_go_field(const Setting& setting, const Flag& flag) {
    if (is_unset(setting)) return std::nullopt;
    if (flag.name.ends_with("crl-file")) return read_value(setting, flag);
    return refusal(setting, setting.key + " is not supported: write allowed-cn or allowed-hostname in client- or peer-transport-security");
  }

  std::optional<Refusal> read_value(const Setting& setting, const Flag& flag) {
    const Kind kind = flag.kind;
    if (setting.kind == Setting::Kind::text) return read_text(setting, flag);
    if (setting.kind == Setting::Kind::map && !setting.parts.empty()) {
      // The usual causes are one line indented too many, or a tab that is wider than it looks.
      const Setting& part = setting.parts.front();
      return refusal(part, part.key + " is indented under " + setting.key + ", which takes a single value after the colon");
    }
    if (setting.kind == Setting::Kind::map || (kind != Kind::text && kind != Kind::urls && kind != Kind::origins && kind != Kind::gates)) {
      return refusal(setting, setting.key + " takes a single value after the colon");
    }
    std::vector<std::string> items;
    for (const Setting& part : setting.parts) {
      if (part.kind == Setting::Kind::list || part.kind == Setting::Kind::map)
        return refusal(part, setting.key + " must be a list of strings");
      items.push_back(part.text);
    }
    std::optional<Refusal> refused = store(setting, flag, base::joined(items, ","));
    settings_.lists[std::string(flag.name)] = std::move(items);
    return refused;
  }

  std::optional<Refusal> read_text(const Setting& setting, const Flag& flag) {
    const std::string name(flag.name);
    std::string value = value_for(flag.kind, setting.text);
    // For these two, the empty text is a value other than the default.
    if (setting.text.empty() && name != "auth-token" && name != "initial-cluster-token") {
      if (settings_.values.erase(name) > 0)
        ignore(setting.line, setting.key + " appears twice; this empty value overrides the earlier one", kRemoveOne);
      settings_.lines.erase(name);
      settings_.lists.erase(name);
      return std::nullopt;
    }
    if (name == "self-signed-cert-validity" && value == "0") value = flag.fallback;
    if (flag.kind == Kind::v2_stage && !check_value(program_, flag, value, Origin::file)) {
      warn(setting, "key " + setting.key + " has no effect in a file");
      return std::nullopt;
    }
    if (name.ends_with("allowed-cn") && value.find(',') != std::string::npos) {
      const std::string advice = R"(; write a list, such as ["Doe, John", "Roe"])";
      if (value.find(", ") != std::string::npos) return refusal(setting, setting.key + " could be one name or several" + advice);
      warn(setting, setting.key + " is split at its commas" + advice);
    }
    return store(setting, flag, value);
  }

  void read_renamed(const Setting& setting) {
    const Successor successor = *program_.successor_of(base::lower(setting.key));
    const std::string value = value_for(successor.gate.empty() ? successor.flag->kind : Kind::boolean, setting.text);
    const std::string ignored = is_unset(setting) ? "" : add_renamed_value(settings_, successor, value, Origin::file);
    warn(setting, "key " + setting.key + " was renamed to " + successor.to_text() + " in etcd " + std::string(successor.release) + ignored);
    if (is_unset(setting) || !ignored.empty()) return;
    settings_.lines.try_emplace(std::string(successor.flag->name), setting.line);
    warn_of_nanoseconds(setting, *successor.flag, value);
  }

  // Recognizes a key such as `x-defaults: &defaults`, which exists only to be referenced.
  bool holds_used_anchors(const Setting& setting) const {
    if (document_.aliases.contains(setting.anchor)) return true;
    return !setting.parts.empty() &&
           std::all_of(setting.parts.begin(), setting.parts.end(), [this](const Setting& part) { return holds_used_anchors(part); });
  }

  void ignore_unknown(const Setting& setting, const std::string& section) {
    const std::string guess = ++unknown_count_ <= kGuessesMax ? guess_of_key(program_, section, setting.key) : "";
    if (guess.empty() && holds_used_anchors(setting)) return;
    ignore(setting.line, "unknown key " + setting.key + " has no effect" + (guess.empty() ? "" : "; " + guess),
           guess.empty() ? "; remove it" : "");
    settings_.has_unknown_keys = true;
  }

  void warn_of_nanoseconds(const Setting& setting, const Flag& flag, const std::string& value) {
    if (flag.kind != Kind::duration || !value.ends_with("ns")) return;
    const base::Duration duration = parse_duration(value).value_or(base::Duration(0));
    if (duration > base::Duration(0) && duration < std::chrono::milliseconds(1))
      warn(setting, setting.key + " is " + value + " because a number without a unit means nanoseconds; add a unit, as in 10s");
  }

  std::optional<Refusal> store(const Setting& setting, const Flag& flag, const std::string& value) {
    Parsed<std::string> checked = check_value(program_, flag, value, Origin::file);
    if (!checked) return refusal(setting, checked.error().text);
    warn_of_nanoseconds(setting, flag, value);
    const std::string name(flag.name);
    const auto [line, is_new] = settings_.lines.try_emplace(name, setting.line);
    if (!is_new)
      ignore(setting.line, setting.key + " appears twice; this value overrides the one on line " + std::to_string(line->second),
             kRemoveOne);
    line->second = setting.line;
    settings_.values[name] = std::move(*checked);
    settings_.lists.erase(name);
    return std::nullopt;
  }

  const Program& program_;
  const Document& document_;
  Settings settings_;
  std::vector<const Setting*> renamed_;                               // keys that begin with `experimental-`
  std::set<std::tuple<const Setting*, std::string, bool>> compared_;  // keeps ignore_replaced() from taking quadratic time
  std::size_t unknown_count_ = 0;
  std::optional<Refusal> first_ignored_;
};

}  // namespace

Parsed<Settings> parse_config(const Program& program, std::string_view bytes, const std::string& path) {
  // `line 7: …` becomes `path:7: …`.
  const auto refuse_for = [&](const base::Error& error) {
    return refuse(ExitCode::failed, path + ":" + error.detail.substr(std::strlen("line ")));
  };
  const base::Result<std::string> text = clean_text(bytes);
  if (!text) return refuse_for(text.error());
  const base::Result<Document> document = parse_yaml(*text);
  if (!document) return refuse_for(document.error());
  return Reader(program, path, *document).read();
}

Parsed<Settings> read_config_file(const Program& program, const std::string& path) {
  const base::Result<std::string> bytes = read_small_file(path);
  if (!bytes) return refuse(ExitCode::failed, "--config-file " + path + " cannot be read: " + bytes.error().detail);
  return parse_config(program, *bytes, path);
}

Parsed<Settings> with_config_file(Settings given) {
  const std::string path(given.get("config-file"));
  if (path.empty()) return given;
  Parsed<Settings> settings = read_config_file(*given.program, path);
  if (!settings) return settings;
  std::vector<std::string> others;
  for (const auto& [name, value] : given.values) {
    if (name != "config-file" && name != "check") others.push_back("--" + name);
  }
  if (others.empty()) return settings;
  if (!given.program->is_etcd()) {
    return refuse(ExitCode::failed, "all settings come from " + path + ", so these flags or their variables have no effect: " +
                                        base::joined(others) + "; move them into the file");
  }
  settings->warnings.push_back("all settings come from " + path + ", so these flags are ignored: " + base::joined(others));
  return settings;
}

Refusal located(Refusal refusal, const Settings& settings) {
  std::size_t first = std::string::npos;
  std::size_t line = 0;
  for (const auto& [name, at] : settings.lines) {
    const auto end_of = [&text = refusal.text, &flag = name](std::string_view dashes) {
      const std::size_t found = text.find(std::string(dashes) + flag);
      return found == std::string::npos ? found : found + dashes.size() + flag.size();
    };
    std::size_t end = end_of("--");
    // Some of etcd's messages name a flag without its dashes. Skip one-word flags here, because they could match any word.
    if (end == std::string::npos && name.find('-') != std::string::npos) end = end_of(" ");
    const char behind = end == std::string::npos ? '-' : refusal.text.c_str()[end];
    if (behind == '-' || (behind >= 'a' && behind <= 'z') || end >= first) continue;  // only a prefix of another flag
    first = end;
    line = at;
  }
  if (line != 0) refusal.text = settings.file + ":" + std::to_string(line) + ": " + refusal.text;
  return refusal;
}

}  // namespace hosting
