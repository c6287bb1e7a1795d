// property_tests/process/evolution/last_profiles.h: the fifth release of the service in profiles.h, which has no code for the earlier ones.
#pragma once

#include <cstdint>
#include <string>

#include "features.pb.h"
#include "lockstep/service.h"

namespace service::testing {

class LastProfiles : public lockstep::Service {
 public:
  using Row = features::Row;

  LastProfiles() : Service("features.Rows", 5) {
    reads_may_throw();
    oldest_version(4);
    on_version(1, &LastProfiles::begin);
    method("Put", &LastProfiles::put);
    method("Load", &LastProfiles::load);
    method("Get", &LastProfiles::get);
  }

 private:
  void begin(lockstep::Write& /*at*/) { count_.set(0); }

  Row put(lockstep::Write& /*at*/, const Row& row) {
    const std::string key = std::to_string(row.count());
    if (!people_.contains(key)) count_.set(count_.get() + 1);
    people_.put(key, row);
    return {};
  }

  Row load(lockstep::Write& at, const Row& first) {
    for (Row row = first; row.count() < first.count() + first.position(); row.set_count(row.count() + 1)) put(at, row);
    return {};
  }

  Row get(const Row& request) const {
    static_cast<void>(by_owner_.contains(request.owner()));  // this fails in a version without the index
    return people_.get(std::to_string(request.count())).value_or(Row());
  }

  lockstep::Table<std::string, Row> people_{this, "people"};
  lockstep::Index<std::string, Row, std::string> by_owner_{this, "by_owner", people_, &Row::owner, lockstep::since(2)};
  lockstep::Value<std::uint64_t> count_{this, "count"};
  lockstep::Set<std::uint32_t> notified_{this, "notified"};
};

}  // namespace service::testing
