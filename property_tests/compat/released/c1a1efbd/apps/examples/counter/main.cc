// counterd: one member of a service whose writes take an Idempotency-Key.
#include <cstdint>
#include <memory>
#include <string>

#include <lockstep/service.h>

#include "counter.pb.h"

namespace counter {

class Counters : public lockstep::Service {
 public:
  explicit Counters(const lockstep::KeyOptions& keys) : Service("counter.Counters") {
    idempotency_keys(lockstep::since(1), keys);
    method("Increment", &Counters::increment);
    method("Get", &Counters::get).allow_stale();
  }

 private:
  Count increment(lockstep::Write& /*at*/, const Name& request) {
    values_.put(request.name(), get(request).value() + 1);
    return get(request);
  }

  Count get(const Name& request) const {
    Count count;
    count.set_value(values_.get(request.name()).value_or(0));
    return count;
  }

  lockstep::Table<std::string, std::uint64_t> values_{this, "values"};
};

}  // namespace counter

int main(int argc, char** argv) {
  lockstep::KeyOptions keys;
  lockstep::Flags flags;
  flags.add("key-lifetime", keys.lifetime, "how long a write may be retried with its idempotency key");
  flags.add("key-count-max", keys.count_max, "the most idempotency keys that the cluster stores");
  return lockstep::serve(argc, argv, flags, [&keys] { return std::make_unique<counter::Counters>(keys); });
}
