// io/real/log_journal.h: writes log lines to the systemd journal with its native protocol, one datagram per line.
//
// As in etcd, a line that the journal does not accept goes to stderr.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "io/real/descriptor.h"
#include "io/real/log_target.h"

namespace io::real::inline lockstep_internal {

inline constexpr std::string_view kJournalSocket = "/run/systemd/journal/socket";

class LogJournal final : public LogTarget {
 public:
  // `program` is the syslog identifier, for `journalctl -t`.
  static base::Result<std::unique_ptr<LogJournal>> open(const std::string& socket_path, std::string program);
  bool write(Level level, std::string_view line) override;

 private:
  LogJournal(Descriptor socket, std::string program) : socket_(std::move(socket)), program_(std::move(program)) {}

  const Descriptor socket_;
  const std::string program_;
  std::string message_;  // reused
};

}  // namespace io::real
