// property_tests/process/service/reminders_simulation.h: a service whose work adds far more bytes than its calls do, for the scenario `life`.
//
// A reminder is a timer, then an outbox request, and then a large row. Its invariant counts them, so it notices work that is lost or runs
// twice. Clients repeat their writes with the same key as soon as an attempt has no result.
#pragma once

#include <cstdint>
#include <string>

#include "features.pb.h"
#include "lockstep/service.h"
#include "lockstep/simulation.h"

namespace service::testing {

class Reminders : public lockstep::Service {
 public:
  using Row = features::Row;

  Reminders() : Service("features.Rows") {
    idempotency_keys(lockstep::since(1));
    method("Put", &Reminders::put);
    method("Erase", &Reminders::erase);
    method("Get", &Reminders::get);
  }

  static lockstep::Result<std::string> send(const Row& /*row*/, const lockstep::Delivery& /*delivery*/) { return std::string(); }
  lockstep::Outbox<Row, std::string> letters{this, "letters", send, &Reminders::on_sent};

  bool has_all_reminders() const { return accepted_.get() == due_.size() + letters.size() + sent_.get(); }

 private:
  Row put(lockstep::Write& at, const Row& request) {
    for (std::uint64_t i = 0; i < request.position(); ++i) {
      accepted_.set(accepted_.get() + 1);
      due_.set(accepted_.get(), at.now + std::chrono::milliseconds(request.count() + 50 * i));
    }
    return get(request);
  }
  Row erase(lockstep::Write& /*at*/, const Row& /*request*/) {
    for (int i = 0; i < 8 && copies_.size() > 0; ++i) copies_.erase(copies_.first()->first);
    return {};
  }
  Row get(const Row& /*request*/) const {
    Row response;
    response.set_position(accepted_.get());
    return response;
  }

  void on_due(lockstep::Write& at, const std::uint64_t& /*number*/) {
    copies_.put(at.index, std::string(1500, 't'));
    letters.add(Row());
  }
  void on_sent(lockstep::Write& at, const Row& /*request*/, const std::string& /*response*/) {
    copies_.put(at.index, std::string(500, 'r'));
    sent_.set(sent_.get() + 1);
  }

  lockstep::Value<std::uint64_t> accepted_{this, "accepted"};
  lockstep::Value<std::uint64_t> sent_{this, "sent"};
  lockstep::Timers<std::uint64_t> due_{this, "due", &Reminders::on_due};
  lockstep::Table<std::uint64_t, std::string> copies_{this, "copies"};
};

struct RemindersSimulation : lockstep::Simulation<Reminders> {
  using Row = features::Row;

  RemindersSimulation() {
    fake(&Reminders::letters, [](lockstep::TestContext& /*test*/, const Row& /*row*/, const lockstep::Delivery& /*delivery*/) {
      return lockstep::Result<std::string>("ok");
    });
    always("each reminder is due, on its way, or sent", &Reminders::has_all_reminders);
    action("remind", 6, [](lockstep::TestClient& client) {
      Row row;
      row.set_key(client.unique());
      row.set_position(client.pick({1U, 1U, 1U, 2U, 30U}));
      row.set_count(client.between(0U, 4000U));
      client.set_metadata("idempotency-key", row.key());
      for (int attempt = 0; attempt < 3 && !client.call<Row>("Put", row);) ++attempt;
    });
    action("erase", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Row>("Erase", Row())); });
    action("get", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Row>("Get", Row())); });
  }
};

}  // namespace service::testing
