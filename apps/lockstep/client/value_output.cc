#include "apps/lockstep/client/value_output.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace lockstep {

namespace {

std::string written_json(const std::vector<NamedValue>& values) {
  std::string out;
  for (const NamedValue& value : values) {
    out += out.empty() ? "{\"" : ",\"";
    out.append(value.json).append(value.is_text ? "\":\"" : "\":").append(value.exact).append(value.is_text ? "\"" : "");
  }
  return out + "}\n";
}

std::string written_fields(const std::vector<NamedValue>& values) {
  std::string out;
  for (const NamedValue& value : values) out.append("\"").append(value.field).append("\" : ").append(value.exact).append("\n");
  return out;
}

std::string written_simply(const std::vector<NamedValue>& values) {
  std::string out;
  for (const NamedValue& value : values) out += (out.empty() ? "" : ", ") + value.shown;
  return out + "\n";
}

std::size_t width_of(const NamedValue& value) { return std::max(value.column.size(), value.shown.size()); }

std::string rule(const std::vector<NamedValue>& values, std::string_view left, std::string_view middle, std::string_view right) {
  std::string out;
  for (const NamedValue& value : values) {
    out.append(out.empty() ? left : middle);
    for (std::size_t i = 0; i < width_of(value) + 2; ++i) out += "─";
  }
  return out.append(right).append("\n");
}

std::string written_table(const std::vector<NamedValue>& values) {
  std::string titles = "│";
  std::string row = "│";
  for (const NamedValue& value : values) {
    const std::size_t space = width_of(value) - value.column.size();
    titles += std::string(1 + space / 2, ' ') + std::string(value.column) + std::string(space - space / 2 + 1, ' ') + "│";
    row += std::string(1 + width_of(value) - value.shown.size(), ' ') + value.shown + " │";
  }
  return rule(values, "┌", "┬", "┐") + titles + "\n" + rule(values, "├", "┼", "┤") + row + "\n" + rule(values, "└", "┴", "┘");
}

}  // namespace

std::optional<std::string> write_values(std::string_view form, const std::vector<NamedValue>& values) {
  if (form == "simple") return written_simply(values);
  if (form == "json") return written_json(values);
  if (form == "fields") return written_fields(values);
  if (form == "table") return written_table(values);
  return std::nullopt;
}

std::string unknown_form(std::string_view form) {
  const std::string_view why = form == "protobuf" ? "protobuf not supported as output format" : "unsupported output format";
  return std::string(why) + ": -w takes simple, json, fields or table";
}

std::string as_size(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 7> kUnits = {" B", " kB", " MB", " GB", " TB", " PB", " EB"};
  std::size_t unit = 0;
  std::uint64_t one = 1;
  while (bytes / one >= 1000) {
    one *= 1000;
    ++unit;
  }
  if (unit == 0) return std::to_string(bytes) + std::string(kUnits[0]);
  // As in Go: round to tenths first, and from 10 upwards round again, half to even.
  const std::uint64_t tenths = bytes / (one / 10) + (bytes % (one / 10) >= one / 20 ? 1 : 0);
  const std::uint64_t whole = tenths / 10;
  const std::uint64_t rest = tenths % 10;
  const bool rounds_up = rest > 5 || (rest == 5 && whole % 2 == 1);
  const std::string text = tenths < 100 ? std::to_string(whole) + "." + std::to_string(rest) : std::to_string(whole + (rounds_up ? 1 : 0));
  return text + std::string(kUnits[unit]);
}

}  // namespace lockstep
