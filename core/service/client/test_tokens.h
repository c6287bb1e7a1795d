// core/service/client/test_tokens.h: the service of tokens.proto, for tests.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "lockstep/service.h"
#include "tokens.pb.h"

namespace service::testing {

class Tokens final : public lockstep::Service {
 public:
  static constexpr std::chrono::seconds kSessionTimeout{60};

  Tokens() : Service("tokens.Tokens") {
    method("Add", &Tokens::add);
    method("Take", &Tokens::take);
    method("Get", &Tokens::get);
    method("Fail", &Tokens::fail);
    session_timeout(kSessionTimeout);
  }

 private:
  using Count = tokens::Count;

  Count add(lockstep::Write& at, const Count& request) {
    count_.set(count_.get() + request.value());
    at.notify(has_tokens_);
    return get(request);
  }
  lockstep::OrWait<Count> take(lockstep::Write& at, const Count& request) {
    if (count_.get() == 0) return at.wait_for(has_tokens_);
    count_.set(count_.get() - 1);
    return get(request);
  }
  Count get(const Count& /*request*/) const {
    Count count;
    count.set_value(count_.get());
    return count;
  }
  lockstep::Result<Count> fail(lockstep::Write& /*at*/, const Count& request) {
    return lockstep::Error{static_cast<lockstep::Code>(request.value()), "from the handler"};
  }

  lockstep::Value<std::uint64_t> count_{this, "count"};
  lockstep::Condition has_tokens_{this};
};

inline lockstep::ServiceFactory make_tokens() {
  return [] { return std::make_unique<Tokens>(); };
}

}  // namespace service::testing
