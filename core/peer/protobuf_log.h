// core/peer/protobuf_log.h: keeps libprotobuf from writing to stderr.
//
// libprotobuf logs each string that is not UTF-8 and each error in protobuf text, so a client could fill the log. Protobuf 3.21 has its own
// log handler, and later releases log through Abseil. This is the only file that depends on protobuf's version.
//
//   discard_protobuf_log()   From now on the process discards the messages, and a fatal one fails an assertion.
//   ProtobufLogSilencer      While the object exists, the process discards the messages that are not fatal.
//
// Abseil cannot filter by library, so both also discard the program's own Abseil messages. A main() that wants them calls
// absl::SetMinLogLevel().
#pragma once

#include <string>

#include <google/protobuf/stubs/common.h>

#if GOOGLE_PROTOBUF_VERSION < 4022000
#include <google/protobuf/stubs/logging.h>
#else
#include <absl/log/globals.h>
#include <absl/log/log_entry.h>
#include <absl/log/log_sink.h>
#include <absl/log/log_sink_registry.h>
#endif

#include "core/base/assert.h"

namespace peer::inline lockstep_internal {

#if GOOGLE_PROTOBUF_VERSION < 4022000

inline void discard_protobuf_log() {
  google::protobuf::SetLogHandler([](google::protobuf::LogLevel level, const char* file, int line, const std::string& message) {
    if (level == google::protobuf::LOGLEVEL_FATAL) base::assert_failed(message.c_str(), file, line);
  });
}

using ProtobufLogSilencer = google::protobuf::LogSilencer;

#else

inline void discard_protobuf_log() {
  struct FatalSink final : absl::LogSink {
    FatalSink() { absl::AddLogSink(this); }
    void Send(const absl::LogEntry& entry) override {
      if (entry.log_severity() != absl::LogSeverity::kFatal) return;
      base::assert_failed(std::string(entry.text_message()).c_str(), std::string(entry.source_filename()).c_str(), entry.source_line());
    }
  };
  // Never destroyed, because Abseil may call it until the process ends.
  [[maybe_unused]] static const FatalSink* const kSink = new FatalSink;
  absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
}

// Only an object that raised the level restores it. If objects on several threads overlap, a message may therefore get through, but the level
// never stays raised.
class ProtobufLogSilencer {
 public:
  ProtobufLogSilencer() {
    if (raises_level()) absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
  }
  ~ProtobufLogSilencer() {
    if (raises_level()) absl::SetMinLogLevel(previous_);
  }
  ProtobufLogSilencer(const ProtobufLogSilencer&) = delete;
  ProtobufLogSilencer& operator=(const ProtobufLogSilencer&) = delete;

 private:
  bool raises_level() const { return previous_ < absl::LogSeverityAtLeast::kFatal; }

  const absl::LogSeverityAtLeast previous_ = absl::MinLogLevel();
};

#endif

}  // namespace peer
