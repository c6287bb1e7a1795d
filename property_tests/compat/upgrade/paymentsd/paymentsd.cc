// paymentsd: the service that the upgrade test moves from the last release to this one. Both compile this file, so it uses only C++20.
//
// The environment stands for the differences between its builds:
//
//   PAYMENTS_CRASH=ID   the payment with this ID crashes the handler.
//   PAYMENTS_FIXED=1    the fee is rounded up, and not down. That fix has no new version.
#include <chrono>
#include <cstdlib>
#include <string>

#include <lockstep/service.h>

#include "payments.pb.h"

namespace upgraded {

namespace {

std::string variable(const char* name) {
  const char* const value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe)
  return value != nullptr ? value : "";
}

class PaymentService : public lockstep::Service {
 public:
  PaymentService() : Service("upgraded.Payments") { method("Pay", &PaymentService::pay); }

 private:
  Payment pay(lockstep::Write& at, const Payment& request) {
    if (!crashing_id_.empty() && request.id() == crashing_id_) std::abort();
    Payment payment = request;
    payment.set_fee((request.cents() + (is_fixed_ ? 99 : 0)) / 100);
    payments_.put(payment.id(), payment);
    settlements_.set(payment.id(), at.now + std::chrono::milliseconds(200));
    return payment;
  }

  void settle(lockstep::Write& /*at*/, const std::string& id) {
    Payment payment = *payments_.get(id);
    payment.set_is_settled(true);
    payments_.put(id, payment);
  }

  const std::string crashing_id_ = variable("PAYMENTS_CRASH");
  const bool is_fixed_ = !variable("PAYMENTS_FIXED").empty();
  lockstep::Table<std::string, Payment> payments_{this, "payments"};
  lockstep::Timers<std::string> settlements_{this, "settlements", &PaymentService::settle};
};

}  // namespace

}  // namespace upgraded

int main(int argc, char** argv) { return lockstep::serve<upgraded::PaymentService>(argc, argv); }
