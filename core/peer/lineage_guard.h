// core/peer/lineage_guard.h: lets the owner of a member keep out peers that have the right IDs, but belong to another history.
//
// Every stream and every single call to a peer carries the caller's *claim* in its metadata. Only the guard knows what a claim means
// (core/node/lineage/claim.h).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/rpc/server.h"

namespace rpc::inline lockstep_internal {
struct CallOptions;
}

namespace peer::inline lockstep_internal {

struct Hello;

inline constexpr std::string_view kLineageName = "lockstep-lineage";

class LineageGuard {
 public:
  // This member's claim, or an empty string if it sends none. `callee` is MemberId::none for a single call.
  virtual std::string claim(base::MemberId callee) const = 0;
  // Why a stream from another member of the same cluster ID is rejected; nullopt if it is not. Called from within the server.
  virtual std::optional<std::string> refusal(const Hello& hello, const rpc::CallContext& call) = 0;

 protected:
  ~LineageGuard() = default;
};

// Adds the claim to a call's metadata. `guard` may be null.
void add_claim(const LineageGuard* guard, base::MemberId callee, rpc::CallOptions& options);
// Adds the lineage claim to the metadata of a single call. It adds nothing unless `world` is a Member::world().
void add_claim(const io::World& world, rpc::CallOptions& options);

}  // namespace peer
