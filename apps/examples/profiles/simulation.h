// apps/examples/profiles/simulation.h: what the clients of the profiles service do while it is upgraded and restored.
#pragma once

#include <string>

#include "apps/examples/profiles/profiles.h"
#include "lockstep/simulation.h"

namespace people {

struct PreviousRelease : ProfileService {
  PreviousRelease() : ProfileService(4) {}
};

struct PeopleSimulation : lockstep::Simulation<ProfileService> {
  PeopleSimulation() {
    upgrade_from<PreviousRelease>();
    action("put", 4, [](lockstep::TestClient& client) {
      PutRequest request;
      for (int left = client.between(1, 3); left > 0; --left) {
        Profile& profile = *request.add_profiles();
        profile.set_id(client.between(0U, 40U));
        profile.set_name(client.unique());
        profile.set_team(client.pick({"red", "green", "blue"}));
        profile.set_euros(std::to_string(client.between(0, 100)));
      }
      if (client.between(0, 9) == 0) request.set_remind_after_ms(client.between(1U, 20'000U));
      static_cast<void>(client.call<Done>("Put", request));
    });
    action("get", 2, [](lockstep::TestClient& client) { static_cast<void>(client.call<Profile>("Get", any_id(client))); });
    action("send", 1, [](lockstep::TestClient& client) { static_cast<void>(client.call<Done>("Send", any_id(client))); });
    fake(&ProfileService::mails, [](lockstep::TestContext& /*test*/, const ProfileId& /*id*/, const lockstep::Delivery& /*delivery*/) {
      return lockstep::Result<std::string>("sent");
    });
  }

  static ProfileId any_id(lockstep::TestClient& client) {
    ProfileId request;
    request.set_id(client.between(0U, 40U));
    return request;
  }
};

}  // namespace people
