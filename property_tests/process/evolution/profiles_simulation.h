// property_tests/process/evolution/profiles_simulation.h: the upgrades of the service in profiles.h, from release 1 to 4 and from 4 to 5.
#pragma once

#include <functional>
#include <string>

#include "lockstep/simulation.h"
#include "property_tests/process/evolution/last_profiles.h"
#include "property_tests/process/evolution/profiles.h"

namespace service::testing {

inline std::function<void(lockstep::TestClient&)> profile_call(const std::string& method) {
  return [method](lockstep::TestClient& client) {
    features::Row row;
    row.set_count(client.between(0U, 40U));
    row.set_name(client.pick({"ann", "bob"}));
    row.set_owner(client.pick({"red", "green", "blue"}));
    row.set_value(client.unique());
    row.set_position(client.between(0U, method == "Load" ? 4U : 20'000U));
    static_cast<void>(client.call<features::Row>(method, row));
  };
}

struct FirstProfiles : Profiles {
  FirstProfiles() : Profiles(1) {}
};

struct ProfilesSimulation : lockstep::Simulation<Profiles> {
  ProfilesSimulation() {
    upgrade_from<FirstProfiles>();
    for (const char* const method : {"Put", "Load", "Get", "Send"}) action(method, 1, profile_call(method));
    for (const char* const table : {"mails", "reminders", "notified"}) operator_may_erase(table);
    fake(&Profiles::mails, [](lockstep::TestContext& /*test*/, const features::Row& /*row*/, const lockstep::Delivery& delivery) {
      return delivery.attempt < 5 ? lockstep::Error{lockstep::Code::unavailable, "busy"} : lockstep::Result<std::string>("sent");
    });
    always("no profile is lost", [](const Profiles& profiles, const lockstep::Read& at) { return profiles.has_all_profiles(at); });
  }
};

struct LastProfilesSimulation : lockstep::Simulation<LastProfiles> {
  LastProfilesSimulation() {
    upgrade_from<Profiles>();
    for (const char* const method : {"Put", "Load", "Get"}) action(method, 1, profile_call(method));
    operator_may_erase("people");
    operator_may_write("people");
  }
};

}  // namespace service::testing
