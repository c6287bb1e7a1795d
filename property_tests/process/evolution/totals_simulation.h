// property_tests/process/evolution/totals_simulation.h: an upgrade across two versions whose migration no drop protects.
//
//   1  Amounts are stored in euros.
//   2  A task hands them over to a second one, which stores them in cents. Writes store cents.
//   3  A hook sums the cents, and writes keep that total.
#pragma once

#include <cstdint>
#include <optional>

#include "features.pb.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"

namespace service::testing {

class Totals : public lockstep::Service {
 public:
  using Row = features::Row;

  explicit Totals(std::uint32_t release = 3) : Service("features.Rows", release) {
    method("Put", &Totals::put);
    method("Get", &Totals::get);
    add_invariant("the total has every account", &Totals::has_right_total);
    if (release >= 2) on_version(2, "cents", &Totals::start_scan);
    if (release >= 3) on_version(3, "total", &Totals::start_total);
  }

  bool has_right_total() const { return total_.get() == 0 || total_.get() == sum_of_cents(); }

 private:
  // `count` is the account, and `position` its amount in euros.
  Row put(lockstep::Write& at, const Row& row) {
    if (at.version < 2) {
      euros_.put(row.count(), row.position());
      return {};
    }
    euros_.erase(row.count());
    if (total_.get() != 0) total_.set(total_.get() + 100 * row.position() - cents_.get(row.count()).value_or(0));
    cents_.put(row.count(), 100 * row.position());
    return {};
  }
  Row get(const Row& /*request*/) const {
    Row response;
    response.set_position(total_.get());
    return response;
  }

  void start_scan(lockstep::Write& /*at*/) {
    if (!euros_.empty()) scans_.start(0);
  }
  lockstep::Step scan(lockstep::Write& /*at*/, const std::uint32_t& first) {
    if (const auto row = euros_.from(first).first()) {
      conversions_.start(row->first);
      scans_.start(row->first + 1);
    }
    return lockstep::Step::done;
  }
  lockstep::Step convert(lockstep::Write& /*at*/, const std::uint32_t& account) {
    if (const std::optional<std::uint64_t> amount = euros_.get(account)) cents_.put(account, 100 * *amount);
    euros_.erase(account);
    return lockstep::Step::done;
  }

  std::uint64_t sum_of_cents() const {
    std::uint64_t sum = 0;
    for (const auto& [account, amount] : cents_) sum += amount;
    return sum;
  }
  void start_total(lockstep::Write& /*at*/) { total_.set(sum_of_cents()); }

  lockstep::Table<std::uint32_t, std::uint64_t> euros_{this, "euros"};
  lockstep::Table<std::uint32_t, std::uint64_t> cents_{this, "cents"};
  lockstep::Value<std::uint64_t> total_{this, "total"};
  lockstep::Tasks<std::uint32_t> scans_{this, "scans", &Totals::scan};
  lockstep::Tasks<std::uint32_t> conversions_{this, "conversions", &Totals::convert};
};

struct FirstTotals : Totals {
  FirstTotals() : Totals(1) {}
};

struct TotalsSimulation : lockstep::Simulation<Totals> {
  TotalsSimulation() {
    upgrade_from<FirstTotals>();
    action("Put", 4, [](lockstep::TestClient& client) {
      features::Row row;
      row.set_count(client.between(0U, 30U));
      row.set_position(client.between(1U, 1000U));
      static_cast<void>(client.call<features::Row>("Put", row));
    });
    action("Get", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<features::Row>("Get", features::Row())); });
  }
};

}  // namespace service::testing
