// The service. A handler must depend only on its arguments and the tables, and change only the tables.
#pragma once

#include <cstdint>
#include <string>

#include <lockstep/service.h>

#include "tally.pb.h"

namespace tally {

class Counters : public lockstep::Service {
 public:
  Counters() : Service("tally.Counters") {
    reads_may_throw();  // so do not read tables in destructors or in noexcept functions
    idempotency_keys(lockstep::since(1));
    method("Add", &Counters::add);
    method("Get", &Counters::get);
  }

  // Public, so that the checks in simulation.h can read it.
  lockstep::Table<std::string, std::uint64_t> values{this, "values"};

 private:
  // A write: it goes through the log, and runs on every member.
  lockstep::Result<Counter> add(lockstep::Write& /*at*/, const AddRequest& request) {
    if (request.amount() == 0) return lockstep::Error{lockstep::Code::invalid_argument, "the amount must be positive"};
    const std::uint64_t value = values.get(request.name()).value_or(0);
    if (request.amount() > UINT64_MAX - value) return lockstep::Error{lockstep::Code::out_of_range, "the counter would overflow"};
    values.put(request.name(), value + request.amount());
    Counter counter;
    counter.set_value(value + request.amount());
    return counter;
  }

  // A linearizable read.
  Counter get(const GetRequest& request) const {
    Counter counter;
    counter.set_value(values.get(request.name()).value_or(0));
    return counter;
  }
};

}  // namespace tally
