// sim/service/model/key_memory.h: the idempotency keys of a service, as a plain map. It shares only its errors with core/service.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/rpc/status.h"
#include "sim/service/model/execution.h"

namespace sim::service::inline lockstep_internal {

// The count of writes that were executed again because their key had expired.
inline constexpr const char* kLateRetries = "retries_after_their_key_expired";

// Sets the call's key from its metadata, as a member does. Returns the error if the member refuses that key.
std::optional<rpc::Status> read_key(const Definition& definition, Call& call);

// Each call must have a key.
class KeyMemory {
 public:
  using Place = std::pair<lockstep::Time, std::uint64_t>;  // the expiry, and the key's ID in the log

  // What the call gets instead of running: its first result, or a refusal.
  std::optional<Execution> find(const Call& call, lockstep::Time now, std::uint64_t count_max) const;
  void add(const Call& call, const Execution& execution, Place place);
  // Erases and returns the oldest key, if that has expired.
  std::optional<Place> erase_expired(lockstep::Time now);

  std::size_t size() const { return stored_.size(); }
  // Requires: size() > 0.
  lockstep::Time first_expiry() const { return names_.begin()->first.first; }

 private:
  using Name = std::pair<std::string, std::string>;  // the caller and the key
  struct Stored {
    std::string request;  // with its method
    Execution result;
  };

  std::map<Name, Stored> stored_;
  std::map<Place, Name> names_;
};

}  // namespace sim::service
