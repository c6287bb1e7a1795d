// core/service/state/sessions.h: the replicated sessions, which give a retried write its first response again (Raft thesis §6.3).
//
// A session remembers the last write that it has executed. Its timer is not moved by each write: when it fires, it is set again if the
// session was used meanwhile.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/service/answer.h"
#include "core/service/command.h"
#include "core/service/state/transaction.h"

namespace service::inline lockstep_internal {

struct Session {
  std::string owner;  // the caller that opened it
  lockstep::Duration timeout{};
  lockstep::Time last_used;
  // The last write.
  std::uint64_t sequence = 0;
  std::uint64_t request_hash = 0;  // fingerprint.h
  std::string answer;              // encoded
};

// The sessions within one transaction.
class Sessions {
 public:
  // Limits the memory for their keys to about 100 MB.
  static constexpr std::size_t kCountMax = 500'000;

  Sessions(const Schema& schema, Transaction& rows, std::string_view caller, lockstep::Time now)
      : schema_(schema), rows_(rows), caller_(caller), now_(now) {}

  // Returns the ID, which is `wanted` unless that is in use. nullopt: there are too many sessions.
  std::optional<std::uint64_t> open(std::uint64_t wanted, lockstep::Duration timeout);
  // No effect unless the session is the caller's.
  void close(std::uint64_t id);
  // The session's timer has fired and was removed.
  void on_timer(std::string_view key);

  // Returns the answer if the write must not run: it is a retry, or does not fit the session.
  std::optional<Answer> begin_write(const Command& command);
  // Requires: begin_write() returned nullopt.
  void end_write(const Command& command, std::string_view answer);

  // A client may repeat a waiting call for longer than the session's timeout. After half of the timeout, an attempt therefore goes through
  // the log although it waits, and renews the session.
  bool needs_renewal(std::uint64_t id);
  // Requires: begin_write() returned nullopt for this session.
  void renew_if_needed(std::uint64_t id);

 private:
  std::optional<Session> find(std::uint64_t id);
  void put(std::uint64_t id, const Session& session);

  const Schema& schema_;
  Transaction& rows_;
  const std::string_view caller_;
  const lockstep::Time now_;
  Session writing_;  // between begin_write() and end_write()
};

}  // namespace service
