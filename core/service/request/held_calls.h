// core/service/request/held_calls.h: the waiting calls and the streams of this member. It limits their memory, and ends them when the member can
// no longer keep them up to date, or when their credentials are no longer valid (credential_checks.h).
//
// A client cannot tell a quiet service from a member that has lost its leader, or whose disk hangs. So while it holds any call, the member
// asks for a read index once per election timeout. If it has not caught up with one for three of them, all calls fail with UNAVAILABLE.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/base/intrusive_list.h"
#include "core/node/request/context.h"
#include "core/rpc/status.h"
#include "core/service/request/credential_checks.h"
#include "core/service/request/waiters.h"

namespace service::inline lockstep_internal {

class HeldCall : public base::ListNode<HeldCall> {
 public:
  // The call must end with this status. It is no longer watched.
  virtual void on_cut_off(const rpc::Status& status) = 0;

 protected:
  virtual ~HeldCall() = default;  // never through this type

 private:
  friend class HeldCalls;

  struct Check final : CheckedCall {
    explicit Check(HeldCall& its_call) : call(its_call) {}
    void on_credentials_rejected(const rpc::Status& status) override;
    HeldCall& call;
  };

  Check check_{*this};
  std::uint64_t bytes_ = 0;  // its share of Context::held_bytes
  bool needs_no_leader_ = false;
};

class HeldCalls final : private replica::ReadWait {
 public:
  HeldCalls(node::Context& context, const Waiters& waiters, CredentialChecks& credentials)
      : context_(context), waiters_(waiters), credentials_(credentials) {}

  // Returns the error if the member cannot hold the call, which must then be released too. May be called again, also after
  // HeldCall::unlink(), which suspends the watching. `rpc_call` and `caller` must be valid until the release.
  // A call whose number has another limit may go beyond this one.
  std::optional<rpc::Status> hold(HeldCall& call, const rpc::CallContext& rpc_call, std::string_view caller, std::size_t request_bytes,
                                  bool has_other_limit = false);
  // From now on only its credentials can end the call. Requires: it is held.
  static void spare_without_leader(HeldCall& call);
  // No effect on a call that is not held.
  void release(HeldCall& call);
  // Ends all calls over the next turns, because they would hold up a graceful stop. Requires: Context::is_stopping.
  void stop();

 private:
  void on_timer();
  void on_readable() override { unanswered_looks_ = 0; }
  void on_refused(const base::Error& /*error*/) override {}  // the next look asks again
  void probe_leader();
  void cut_off(rpc::Status status);

  node::Context& context_;
  const Waiters& waiters_;
  CredentialChecks& credentials_;
  base::IntrusiveList<HeldCall> watched_;
  base::IntrusiveList<HeldCall> ending_;
  rpc::Status status_;        // the status for the calls in `ending_`
  int unanswered_looks_ = 0;  // since the member last caught up with a read index
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace service
