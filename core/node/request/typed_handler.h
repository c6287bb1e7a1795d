// core/node/request/typed_handler.h: base class of unary handlers. It parses the request, checks the gates and the caller, and then calls
// the service (behaviour reference §2.1).
#pragma once

#include <string_view>

#include "core/node/parse.h"
#include "core/node/request/authenticator.h"
#include "core/node/request/context.h"
#include "core/node/request/held_call.h"

namespace node::inline lockstep_internal {

// Which clients may call a method while authentication is enabled (§6.5).
enum class For : std::uint8_t {
  any_client,  // no check, or the service does its own
  users,
  admins,
};

template <typename Request>
class TypedHandler : public rpc::UnaryHandler, private HeldCallHandler {
 public:
  explicit TypedHandler(Context& context) : context_(context) {}

  void handle(rpc::UnaryCall& call, std::string_view bytes) final {
    if (context_.is_stopped || !context_.callers.is_ahead(call)) return resume_call(call, bytes);
    HeldCallHandler& handler = *this;
    held_.take(context_, handler, held_).start(call, bytes);
  }

 protected:
  ~TypedHandler() = default;
  // Responds, or keeps the call for later. May modify `request`, which is reused after this returns.
  virtual void serve(rpc::UnaryCall& call, Request& request) = 0;
  // Returns true if the request is too large to parse in one turn, and the subclass has taken over the call.
  virtual bool take_large(rpc::UnaryCall& call, std::string_view bytes) {
    static_cast<void>(call);
    static_cast<void>(bytes);
    return false;
  }
  // Returns false if it has refused the call.
  bool admit_call(rpc::UnaryCall& call, const Request& request) {
    std::optional<ErrorId> refused;
    if (context_.is_learner && !is_for_learners(request)) refused = ErrorId::not_supported_for_learner;
    if (!refused) refused = check_gates(context_, call, is_for_old_clusters());
    if (!refused) refused = check_caller(call, request);
    if (refused) call.fail(to_status(*refused));
    return !refused;
  }
  // Whether a learner serves this request too (§7.6).
  virtual bool is_for_learners(const Request& request) const {
    static_cast<void>(request);
    return false;
  }

  // Whether an operator needs this method to raise an old cluster to the floor (level.h), or to check it before that.
  virtual bool is_for_old_clusters() const { return false; }

  virtual For who_may_call(const Request& request) const {
    static_cast<void>(request);
    return For::any_client;
  }

  Context& context_;

 private:
  void resume_call(rpc::UnaryCall& call, std::string_view bytes) final {
    if (take_large(call, bytes)) return;
    if (!parse(request_, bytes)) return call.fail(to_status(ErrorId::unmarshal_failed));
    if (admit_call(call, request_)) serve(call, request_);
  }
  std::optional<ErrorId> check_caller(const rpc::CallContext& call, const Request& request) {
    switch (who_may_call(request)) {
      case For::any_client: return std::nullopt;
      case For::users: return context_.callers.refused_as_any_user(call);
      case For::admins: return context_.callers.refused_as_admin(call);
    }
    return std::nullopt;
  }

  Pool<HeldCall> held_;
  Request request_;  // reused, so that its fields keep their memory
};

}  // namespace node
