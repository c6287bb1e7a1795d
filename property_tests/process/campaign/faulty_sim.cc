// The simulator of a service with three bugs, for the tests of campaigns.
//
// Each Put has a random number below 100 000. A bug strikes for as many of those numbers as its environment variable says: FREQUENT_BUG
// violates an invariant, RARE_BUG aborts, and ENDLESS_BUG never returns.
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <string>

#include "faulty.pb.h"
#include "lockstep/simulation.h"

namespace {

constexpr std::uint64_t kNumbers = 100'000;

// Each bug has numbers of its own, from `first` on.
bool strikes(const char* bug, std::uint64_t first, std::uint64_t number) {
  const char* const count = std::getenv(bug);
  return count != nullptr && number >= first && number - first < std::strtoull(count, nullptr, 10);
}

class FaultyStore : public lockstep::Service {
 public:
  FaultyStore() : Service("faulty.Store") { method("Put", &FaultyStore::put); }

  bool has_no_empty_value() const {
    for (const auto& [key, value] : values_) {
      if (value.empty()) return false;
    }
    return true;
  }

 private:
  faulty::PutResponse put(lockstep::Write& /*at*/, const faulty::PutRequest& request) {
    const std::uint64_t number = request.number();
    for (const std::atomic<bool> is_endless = strikes("ENDLESS_BUG", 30'000, number); is_endless;) {
    }
    if (strikes("RARE_BUG", 60'000, number)) {
      std::fputs("the index of values is corrupt\n", stderr);
      std::abort();
    }
    values_.put(request.key(), strikes("FREQUENT_BUG", 0, number) ? "" : std::to_string(number));
    return {};
  }

  lockstep::Table<std::string, std::string> values_{this, "values"};
};

}  // namespace

int main(int argc, char** argv) {
  lockstep::Simulation<FaultyStore> simulation;
  simulation.action("put", 1, [](lockstep::TestClient& client) {
    faulty::PutRequest request;
    request.set_key(client.pick({"a", "b", "c"}));
    request.set_number(client.between<std::uint64_t>(0, kNumbers - 1));
    static_cast<void>(client.call<faulty::PutResponse>("Put", request));
  });
  simulation.always("no value is empty", &FaultyStore::has_no_empty_value);
  simulation.sometimes("a client reads");
  return simulation.run(argc, argv);
}
