// sim/service/model/fakes.h: the user's fakes of the outside systems in one run, with their memory and their random numbers.
#pragma once

#include <any>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lockstep/test_context.h"
#include "sim/service/model/workload.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class Fakes final : public lockstep::TestContext {
 public:
  static constexpr std::string_view kName = "fakes";
  static constexpr std::string_view kPromise = "the checks in the fakes of outside systems hold";

  // All references outlive it.
  Fakes(const Workload& workload, std::uint64_t seed, Findings& findings, Counts& counts)
      : workload_(workload), seed_(seed), findings_(findings), counts_(counts) {}

  // Requires: the service has this outbox.
  lockstep::Result<std::string> deliver(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery);
  // How often a fake has seen the request with this key.
  std::uint32_t call_count(const std::string& key) const;
  bool has_responded(const std::string& key) const { return answered_.contains(key); }

 private:
  void check(bool holds, std::string_view what) override;
  void reached(std::string_view probe) override;
  std::uint64_t draw(std::optional<std::uint64_t> max) override;
  std::list<std::any>& objects() override { return objects_; }
  void report(const std::string& problem);

  const Workload& workload_;
  const std::uint64_t seed_;
  Findings& findings_;
  Counts& counts_;
  std::list<std::any> objects_;
  std::map<std::string, std::uint32_t> call_counts_;  // by Delivery::key
  std::set<std::string> answered_;                    // likewise
  // These fields describe the running call.
  std::string subject_;
  std::uint64_t last_draw_ = 0;
};

}  // namespace sim::service
