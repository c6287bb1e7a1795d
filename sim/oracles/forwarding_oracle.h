// sim/oracles/forwarding_oracle.h: checks that a follower's forwarded proposal reaches the leader.
//
// A proposal may only be lost if its connection breaks, the network corrupts it, or the follower crashes. No proposal is sent twice, so the
// client waits for a whole request timeout if the follower drops it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "sim/oracles/oracle.h"

namespace sim::inline lockstep_internal {

class ForwardingOracle final : public Oracle {
 public:
  static constexpr std::string_view kName = "forwarding";
  // A member closes a connection after five seconds without receipts.
  static constexpr base::Duration kArrivesWithin = std::chrono::seconds(15);

  // All references outlive the oracle.
  ForwardingOracle(const Truth& truth, Findings& findings) : truth_(truth), findings_(findings) {}

  void on_event(std::string_view member, const io::Event& event) override;
  void on_crash(std::string_view member) override;
  // Call it at the end of a run, for each member that has recovered.
  void judge(std::string_view member);

 private:
  struct InFlight {
    std::string from;
    base::MemberId to;
    base::Duration sent_at{};
  };

  bool may_be_corrupted(const InFlight& proposal) const;

  const Truth& truth_;
  Findings& findings_;
  std::map<base::MemberId, std::string> names_;
  std::multimap<std::uint64_t, InFlight> in_flight_;  // by the hash of the command, which includes its request ID
};

}  // namespace sim
