// io/real/log_line.h: formats a log line as JSON or for the console (behaviour reference §11.7).
//
//   json      {"level":"warn","ts":"2006-01-02T15:04:05.000000Z","caller":"wal/wal.go","msg":"slow fdatasync","took":"1.5s"}
//   console   2006-01-02T15:04:05.000000Z	warn	wal/wal.go	slow fdatasync	{"took": "1.5s"}
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "io/observer.h"

namespace io::real::inline lockstep_internal {

enum class LogFormat : std::uint8_t { json, console };

struct LogLine {
  Level level = Level::info;
  base::WallTime time;
  std::string_view caller;  // a field named `caller` overrides it
  std::string_view message;
  std::span<const LogField> fields;
};

// Appends the line and a newline. Strings are truncated at 4 KiB. In quoted strings each invalid UTF-8 byte becomes \ufffd, as with zap.
void append_line(std::string& out, LogFormat format, const LogLine& line);

std::string_view level_text(Level level);

// Returns a text such as `2006-01-02T15:04:05.000000Z`.
std::string timestamp_text(base::WallTime time);

}  // namespace io::real
