// apps/examples/sharded/counters.h: one of several clusters, which serves only its own tenants (docs/operating/sharding.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <lockstep/service.h>

#include "sharded.pb.h"

namespace sharded {

class Counters : public lockstep::Service {
 public:
  Counters() : Service("sharded.Counters") {
    method("Assign", &Counters::assign);
    method("Increment", &Counters::increment);
    method("Get", &Counters::get);
  }

 private:
  friend struct CountersSimulation;  // its checks read the tables

  lockstep::Result<Shard> assign(lockstep::Write& /*at*/, const Shard& request) {
    if (request.number() >= request.count()) return lockstep::Error{lockstep::Code::invalid_argument, "number must be less than count"};
    const Shard own = shard_.get();
    if (own.count() != 0 && (own.number() != request.number() || own.count() != request.count())) {
      return lockstep::Error{lockstep::Code::failed_precondition, "this cluster already has shard " + std::to_string(own.number())};
    }
    shard_.set(request);
    return request;
  }

  lockstep::Result<Counter> increment(lockstep::Write& /*at*/, const Tenant& tenant) {
    if (const auto error = check_owner(tenant)) return *error;
    values_.put(tenant.id(), values_.get(tenant.id()).value_or(0) + 1);
    return get(tenant);
  }

  lockstep::Result<Counter> get(const Tenant& tenant) const {
    if (const auto error = check_owner(tenant)) return *error;
    Counter counter;
    counter.set_value(values_.get(tenant.id()).value_or(0));
    return counter;
  }

  std::optional<lockstep::Error> check_owner(const Tenant& tenant) const {
    const Shard own = shard_.get();
    if (own.count() == 0) return lockstep::Error{lockstep::Code::failed_precondition, "call Assign first"};
    const std::uint64_t owner = tenant.id() % own.count();
    if (owner == own.number()) return std::nullopt;
    return lockstep::Error{lockstep::Code::failed_precondition, "call the cluster of shard " + std::to_string(owner)};
  }

  // Not a flag: members could disagree on that, and a backup would not carry it. Its count is 0 until Assign.
  lockstep::Value<Shard> shard_{this, "shard"};
  lockstep::Table<std::uint64_t, std::uint64_t> values_{this, "values"};
};

}  // namespace sharded
