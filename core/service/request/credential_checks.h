// core/service/request/credential_checks.h: ends a stream or a waiting call when its credentials are no longer valid.
//
// An authenticator does not say when a credential expires or is revoked, so the member runs it again for each open call at a fixed interval.
// A service without an authenticator pays nothing.
#pragma once

#include <chrono>
#include <string_view>

#include "core/base/intrusive_list.h"
#include "core/rpc/server.h"
#include "core/rpc/status.h"
#include "core/service/request/callers.h"
#include "io/world.h"

namespace service::inline lockstep_internal {

inline constexpr base::Duration kCredentialCheckInterval = std::chrono::seconds(5);

class CheckedCall : public base::ListNode<CheckedCall> {
 public:
  // The call should end with this status. If it stays, it is checked again after the interval.
  virtual void on_credentials_rejected(const rpc::Status& status) = 0;

 protected:
  virtual ~CheckedCall() = default;  // never through this type

 private:
  friend class CredentialChecks;
  const rpc::CallContext* context_ = nullptr;
  std::string_view caller_;
  base::Instant due_;
};

class CredentialChecks final {
 public:
  CredentialChecks(const io::World& world, Callers& callers, bool has_authenticator)
      : world_(world), callers_(callers), has_authenticator_(has_authenticator) {}

  // Checks the call until it unlinks itself; `context` and `caller` must be valid until then. `caller` is the name that the authenticator
  // returned when the call began. Adding a call again does not postpone its check.
  void add(CheckedCall& call, const rpc::CallContext& context, std::string_view caller);

 private:
  void on_timer();
  void check(CheckedCall& call);

  const io::World& world_;
  Callers& callers_;
  const bool has_authenticator_;
  base::IntrusiveList<CheckedCall> calls_;  // invariant: ordered by `due_`, and the timer is armed unless it is empty
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
