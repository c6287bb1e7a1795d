#include "io/real/log_line.h"

#include <array>
#include <cstdio>
#include <ctime>
#include <variant>

#include "core/base/assert.h"
#include "core/base/log_text.h"
#include "core/base/overloaded.h"

namespace io::real::inline lockstep_internal {

namespace {

// Clients choose some of the values, such as host names and user names.
constexpr std::size_t kLoggedTextBytesMax = 4096;

void append_quoted(std::string& out, std::string_view text) {
  out.push_back('"');
  out += base::escaped_utf8(base::shortened(text, kLoggedTextBytesMax), "\\ufffd");
  out.push_back('"');
}

void append_member(std::string& out, std::string_view key, std::string_view value) {
  append_quoted(out, key);
  out.push_back(':');
  append_quoted(out, value);
}

void append_value(std::string& out, const LogField& field) {
  std::visit(base::Overloaded{[&out](std::string_view text) { append_quoted(out, text); },
                              [&out](std::int64_t number) { out += std::to_string(number); },
                              [&out](bool truth) { out += truth ? "true" : "false"; }},
             field.value);
}

std::string_view caller_of(const LogLine& line) {
  for (const LogField& field : line.fields) {
    if (const auto* text = std::get_if<std::string_view>(&field.value); text != nullptr && field.key == "caller") return *text;
  }
  return line.caller;
}

void append_json(std::string& out, const LogLine& line) {
  out += '{';
  append_member(out, "level", level_text(line.level));
  out += ',';
  append_member(out, "ts", timestamp_text(line.time));
  out += ',';
  append_member(out, "caller", caller_of(line));
  out += ',';
  append_member(out, "msg", line.message);
  for (const LogField& field : line.fields) {
    if (field.key == "caller") continue;
    out += ',';
    append_quoted(out, field.key);
    out += ':';
    append_value(out, field);
  }
  out += "}\n";
}

// A control character could end the line, begin another column, or move a terminal's cursor.
void append_unquoted(std::string& out, std::string_view text) {
  for (const char c : base::shortened(text, kLoggedTextBytesMax)) out += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
}

void append_console(std::string& out, const LogLine& line) {
  out += timestamp_text(line.time);
  out += '\t';
  out += level_text(line.level);
  out += '\t';
  append_unquoted(out, caller_of(line));
  out += '\t';
  append_unquoted(out, line.message);
  std::string_view before = "\t{";
  for (const LogField& field : line.fields) {
    if (field.key == "caller") continue;
    out += before;
    append_quoted(out, field.key);
    out += ": ";
    append_value(out, field);
    before = ", ";
  }
  out += before == ", " ? "}\n" : "\n";
}

}  // namespace

std::string_view level_text(Level level) {
  switch (level) {
    case Level::debug: return "debug";
    case Level::info: return "info";
    case Level::warn: return "warn";
    case Level::error: return "error";
    case Level::fatal: return "fatal";
  }
  ASSERT(false);
}

std::string timestamp_text(base::WallTime time) {
  constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;
  std::int64_t seconds = time.nanoseconds / kNanosecondsPerSecond;
  std::int64_t nanoseconds = time.nanoseconds % kNanosecondsPerSecond;
  if (nanoseconds < 0) {  // before 1970: a clock that was never set
    seconds -= 1;
    nanoseconds += kNanosecondsPerSecond;
  }
  const std::time_t time_seconds = seconds;
  std::tm utc{};
  ASSERT(::gmtime_r(&time_seconds, &utc) != nullptr);
  std::array<char, 64> text{};
  const std::size_t size = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &utc);
  std::snprintf(text.data() + size, text.size() - size, ".%06dZ", static_cast<int>(nanoseconds / 1000));
  return text.data();
}

void append_line(std::string& out, LogFormat format, const LogLine& line) {
  switch (format) {
    case LogFormat::json: return append_json(out, line);
    case LogFormat::console: return append_console(out, line);
  }
  ASSERT(false);
}

}  // namespace io::real
