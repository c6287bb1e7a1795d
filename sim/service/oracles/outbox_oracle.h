// sim/service/oracles/outbox_oracle.h: checks the deliveries of outbox requests against the committed log, under the name `outboxes`.
//
//   - Each request has a key of its own, and every attempt has that key and that request.
//   - A member delivers only requests that are committed.
//   - The response in a result is one that the outside system has given to that request.
//   - After the faults, each request is tried until its result is committed.
//
// The reference shows that a result's handler runs once, because the members' rows must equal its own.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "sim/service/model/replay.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

class OutboxOracle {
 public:
  static constexpr std::string_view kName = "outboxes";
  static constexpr std::string_view kPromise = "each outbox request is delivered with its own key until its result is handled, once";

  // All references outlive it.
  OutboxOracle(const Definition& definition, Findings& findings) : definition_(definition), findings_(findings) {}

  void on_committed(base::LogIndex index, const Replay::Effect& effect, base::Duration now);
  // A member calls the delivery function. `response` is what the outside system gave, if anything.
  void on_attempt(const std::string& outbox, std::string_view request, const lockstep::Delivery& delivery,
                  const lockstep::Result<std::string>& response, base::Duration now);
  // Describes a pending request that no member has tried since then; empty if there is none.
  std::string find_neglected(base::Duration since) const;

 private:
  struct Request {
    std::string outbox;
    std::string row;
    std::string request;
    base::Duration tried_at{};  // or recorded
    std::set<std::string> responses = {};
  };

  const Definition& definition_;
  Findings& findings_;
  std::map<std::string, Request> requests_;                             // by Delivery::key
  std::map<std::pair<std::string, std::string>, std::string> pending_;  // the keys, by outbox and row
};

}  // namespace sim::service
