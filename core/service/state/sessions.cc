#include "core/service/state/sessions.h"

#include <tuple>
#include <utility>

#include "core/service/fingerprint.h"
#include "core/service/protocol.h"
#include "lockstep/encoding.h"

namespace service::inline lockstep_internal {

namespace {

using SessionRow = std::tuple<std::string, lockstep::Duration, lockstep::Time, std::uint64_t, std::uint64_t, std::string>;

std::string key_of(std::uint64_t id) { return lockstep::detail::encode(id); }

}  // namespace

std::optional<Session> Sessions::find(std::uint64_t id) {
  const std::optional<std::string_view> bytes = rows_.get(schema_.sessions(), key_of(id));
  SessionRow row;
  if (!bytes || !lockstep::detail::decode(*bytes, row)) return std::nullopt;
  auto& [owner, timeout, last_used, sequence, hash, answer] = row;
  return Session{std::move(owner), timeout, last_used, sequence, hash, std::move(answer)};
}

void Sessions::put(std::uint64_t id, const Session& session) {
  const SessionRow row(session.owner, session.timeout, session.last_used, session.sequence, session.request_hash, session.answer);
  rows_.put(schema_.sessions(), key_of(id), lockstep::detail::encode(row));
}

std::optional<std::uint64_t> Sessions::open(std::uint64_t wanted, lockstep::Duration timeout) {
  if (rows_.size(schema_.sessions()) >= kCountMax) return std::nullopt;
  std::uint64_t id = wanted;
  while (id == 0 || rows_.contains(schema_.sessions(), key_of(id))) ++id;
  put(id, {std::string(caller_), timeout, now_, 0, 0, {}});
  rows_.set_timer(schema_.session_timeouts(), key_of(id), now_ + timeout);
  return id;
}

void Sessions::close(std::uint64_t id) {
  const std::optional<Session> session = find(id);
  if (!session || session->owner != caller_) return;
  rows_.erase(schema_.sessions(), key_of(id));
  rows_.set_timer(schema_.session_timeouts(), key_of(id), std::nullopt);
}

void Sessions::on_timer(std::string_view key) {
  std::uint64_t id = 0;
  const std::optional<Session> session = lockstep::detail::decode(key, id) ? find(id) : std::nullopt;
  if (session && session->last_used + session->timeout > now_) {
    rows_.set_timer(schema_.session_timeouts(), key, session->last_used + session->timeout);
    return;
  }
  rows_.erase(schema_.sessions(), key);
}

std::optional<Answer> Sessions::begin_write(const Command& command) {
  std::optional<Session> session = find(command.session);
  if (!session || session->owner != caller_) return Answer::error(session_expired());
  if (command.number > session->sequence) {
    writing_ = std::move(*session);
    return std::nullopt;
  }
  const std::string sequence = std::string(kSequenceHeader) + " " + std::to_string(command.number);
  if (command.number < session->sequence) {
    return Answer::error(
        failure(rpc::StatusCode::failed_precondition,
                sequence + " is too old: the session has reached " + std::to_string(session->sequence) + "; send one write at a time"));
  }
  if (is_same_request(command, session->request_hash)) return Answer::decode(std::move(session->answer));
  return Answer::error(
      failure(rpc::StatusCode::invalid_argument,
              sequence + " was used for a different request; a retry must be unchanged, and a new write needs a higher number"));
}

void Sessions::end_write(const Command& command, std::string_view answer) {
  writing_.last_used = now_;
  writing_.sequence = command.number;
  writing_.request_hash = request_hash(command);
  writing_.answer = answer;
  put(command.session, writing_);
}

bool Sessions::needs_renewal(std::uint64_t id) {
  const std::optional<Session> session = find(id);
  return session && now_ - session->last_used > session->timeout / 2;
}

void Sessions::renew_if_needed(std::uint64_t id) {
  if (!needs_renewal(id)) return;
  writing_.last_used = now_;
  put(id, writing_);
}

}  // namespace service
