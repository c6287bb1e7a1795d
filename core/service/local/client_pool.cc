#include "core/service/local/client_pool.h"

#include <chrono>
#include <iterator>
#include <utility>

#include "core/service/protocol.h"
#include "core/service/request/callers.h"

namespace service::inline lockstep_internal {

ClientPool::Ticket ClientPool::call(Request request, Client::Callback done) {
  const Ticket ticket = ++last_ticket_;
  Slot& slot = take_slot(key_of(request));
  busy_.emplace_hint(busy_.end(), ticket, &slot);
  slot.done = std::move(done);
  slot.client.set_metadata(std::move(request.metadata));

  const auto on_result = [this, ticket](rpc::Status status, std::string response) {
    finish(ticket, std::move(status), std::move(response));
  };
  switch (request.kind) {
    case Kind::write: slot.client.call(request.path, request.bytes, request.deadline, on_result); break;
    case Kind::read: slot.client.call_read(request.path, request.bytes, request.deadline, on_result); break;
    case Kind::once: slot.client.call_once(request.path, request.bytes, request.deadline, on_result); break;
    case Kind::stale_read: slot.client.call_stale(request.path, request.bytes, request.deadline, on_result); break;
  }
  return ticket;
}

// The other kinds have the empty key, so they never take a client that has a session.
std::string ClientPool::key_of(const Request& request) const {
  if (request.kind != Kind::write) return {};
  std::string key = "write";
  for (const auto& [name, value] : request.metadata) {
    if (name == kLocalCallerHeader || (options_.has_authenticator && is_credential(name))) key.append('\n' + name).append('\n' + value);
  }
  return key;
}

// It prefers the newest client, so that the sessions of a past burst can expire.
ClientPool::Slot& ClientPool::take_slot(std::string key) {
  if (const auto after = idle_.upper_bound(key); after != idle_.begin() && std::prev(after)->first == key) {
    Slot& slot = *std::prev(after)->second;
    idle_.erase(slot.idle_position);
    slot.unlink();
    return slot;
  }
  Slot& slot = slots_.emplace_back(world_, member_);
  slot.position = std::prev(slots_.end());
  slot.key = std::move(key);
  return slot;
}

void ClientPool::cancel(Ticket ticket, const rpc::Status& status) {
  const auto found = busy_.find(ticket);
  if (found == busy_.end()) return;
  found->second->client.cancel();
  finish(ticket, status, {});
}

void ClientPool::cancel_all(const rpc::Status& status) {
  while (!busy_.empty()) cancel(busy_.begin()->first, status);
}

void ClientPool::finish(Ticket ticket, rpc::Status status, std::string response) {
  Slot& slot = *busy_.extract(ticket).mapped();
  const Client::Callback done = std::exchange(slot.done, nullptr);
  slot.idle_position = idle_.emplace(slot.key, &slot);
  idle_by_age_.push_back(slot);
  if (idle_.size() > options_.idle_clients_max) close_oldest();
  done(std::move(status), std::move(response));
}

// Otherwise many different callers would fill the cluster's table of sessions.
void ClientPool::close_oldest() {
  constexpr base::Duration kCloseTimeout = std::chrono::seconds(1);
  Slot& slot = idle_by_age_.pop_front();
  idle_.erase(slot.idle_position);
  slot.client.close(world_.clock.now() + kCloseTimeout,
                    [this, &slot](const rpc::Status& /*status*/, const std::string& /*response*/) { slots_.erase(slot.position); });
}

}  // namespace service
