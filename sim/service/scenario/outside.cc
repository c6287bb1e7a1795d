#include "sim/service/scenario/outside.h"

#include <algorithm>
#include <chrono>

#include "io/random.h"
#include "io/sim/delayed_call.h"
#include "sim/node/sizes/sizes.h"
#include "sim/service/scenario/sizes.h"

namespace sim::service::inline lockstep_internal {

namespace {

constexpr base::Duration kOutboxTimeMax = std::chrono::seconds(2);  // the limit for timeouts and backoffs
constexpr std::uint64_t kUsualDelayUsMax = 10'000;
constexpr std::uint64_t kLongDelayUsMax = 4'000'000;

}  // namespace

const io::World& Outside::wrap(const io::World& machine) {
  machine_ = &machine;
  io::Workers& workers = *this;
  return world_.emplace(io::World{machine.clock, machine.loop, machine.disk, machine.network, machine.random, workers, machine.observer});
}

void Outside::connect(Definition& definition) {
  for (lockstep::detail::OutboxDefinition& outbox : definition.outboxes) {
    lockstep::OutboxOptions& options = outbox.options;
    for (base::Duration* const time : {&options.timeout, &options.backoff_min, &options.backoff_max})
      *time = std::min(*time, kOutboxTimeMax);
    const std::uint64_t in_flight_max = size_or(plan_, kOutboxInFlightSize, options.in_flight_max);
    options.in_flight_max = static_cast<std::uint32_t>(std::min<std::uint64_t>(in_flight_max, options.in_flight_max));
    outbox.deliver = [this, name = definition.tables[outbox.table].name](std::string_view request, const lockstep::Delivery& delivery) {
      return deliver(name, request, delivery);
    };
  }
}

std::uint64_t Outside::draw_below(std::string_view purpose, std::uint64_t limit) {
  return io::below(machine_->random.draw(purpose, {++draw_count_}), limit);
}

// Each of the four faults has a quarter of the share.
bool Outside::is_faulty(std::string_view purpose) {
  return now_() < plan_.faults_until && draw_below(purpose, 400) < size_or(plan_, kOutboxFaultsSize, 0);
}

base::Duration Outside::draw_delay(std::string_view part) {
  const bool is_long = is_faulty("outside is slow");
  const base::Duration delay = std::chrono::microseconds(1 + draw_below("outside delay", is_long ? kLongDelayUsMax : kUsualDelayUsMax));
  if (!is_long) return delay;
  ++oracle_.counts()["outbox_delays"];
  oracle_.on_outside_fault("the " + std::string(part) + " of an outbox's delivery is delayed by " + seconds_text(delay) +
                           "; the leader repeats a delivery after its timeout of at most " + seconds_text(kOutboxTimeMax));
  return delay;
}

std::unique_ptr<io::ExternalCall> Outside::call(std::function<std::string()> function, io::ExternalCallListener& listener) {
  io::sim::DelayedCall::Delays delays;
  delays.request = draw_delay("request");
  delays.response = draw_delay("response");
  return std::make_unique<io::sim::DelayedCall>(machine_->clock, delays, std::move(function), listener);
}

lockstep::Result<std::string> Outside::deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery) {
  const bool reaches_fake = !is_faulty("outside loses request");
  const std::string which =
      "attempt " + std::to_string(delivery.attempt) + " of the outbox \"" + outbox + "\" with the key " + delivery.key;
  if (!reaches_fake) oracle_.on_outside_fault(which + " is lost before it reaches the outside system");
  lockstep::Result<std::string> response = oracle_.on_delivery(outbox, request, delivery, reaches_fake, now_());
  if (!response || !is_faulty("outside loses response")) return response;
  ++oracle_.counts()["outbox_responses_lost"];
  oracle_.on_outside_fault("the response to " + which + " is lost");
  return lockstep::Error{lockstep::Code::unavailable, "simulated: the response was lost"};
}

}  // namespace sim::service
