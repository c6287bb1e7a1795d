#include "io/real/log_journal.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>

#include "core/base/assert.h"
#include "io/real/errors.h"

namespace io::real::inline lockstep_internal {

namespace {

// The syslog priority.
std::string_view priority_of(Level level) {
  switch (level) {
    case Level::debug: return "7";
    case Level::info: return "6";
    case Level::warn: return "4";
    case Level::error: return "3";
    case Level::fatal: return "2";
  }
  ASSERT(false);
}

}  // namespace

base::Result<std::unique_ptr<LogJournal>> LogJournal::open(const std::string& socket_path, std::string program) {
  sockaddr_un there{};
  there.sun_family = AF_UNIX;
  if (socket_path.size() >= sizeof there.sun_path)
    return base::fail(base::Code::invalid, socket_path + " is too long for a Unix socket path");
  std::memcpy(there.sun_path, socket_path.data(), socket_path.size());
  Descriptor socket(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket.is_open() || ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&there), sizeof there) != 0) {
    return base::fail(base::Code::io, "can't find journal (dial unixgram " + socket_path + ": connect: " + reason_text(errno) + ")");
  }
  return std::unique_ptr<LogJournal>(new LogJournal(std::move(socket), std::move(program)));
}

bool LogJournal::write(Level level, std::string_view line) {
  if (line.ends_with('\n')) line.remove_suffix(1);
  message_ = "PRIORITY=";
  message_ += priority_of(level);
  message_ += "\nSYSLOG_IDENTIFIER=" + program_ + "\nMESSAGE=";
  message_ += line;  // it contains no line break
  message_ += '\n';
  ssize_t sent = 0;
  do sent = ::send(socket_.get(), message_.data(), message_.size(), MSG_NOSIGNAL);
  while (sent < 0 && errno == EINTR);
  return sent >= 0 || write_whole(2, std::string(line) + "\n");
}

}  // namespace io::real
