// core/etcd/state/access.h: permission checks while authentication is enabled (behaviour reference §6.3).
//
// They are pure functions of the users, roles, leases and the request's author. A member runs them before it serves a read from its own
// store, and every member runs them when it applies a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/etcd/author.h"
#include "core/etcd/state/kv_changes.h"
#include "core/etcd/state/leases.h"
#include "core/etcd/state/users.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {

class Access {
 public:
  // Users and leases outlive it.
  Access(const Users& users, const Leases& leases, Author author) : users_(&users), leases_(&leases), author_(std::move(author)) {}

  // Everything is allowed if authentication is off, or if the author is a member.
  bool is_free() const { return author_.is_member || !users_->is_enabled(); }

  // Each returns the error, or nullopt if the author has the permission.
  Refusal as_admin() const;
  Refusal as_any_user() const;
  Refusal reads(std::string_view key, std::string_view end) const;
  Refusal writes(std::string_view key, std::string_view end) const;
  // These check every key attached to the lease. A missing lease has no keys.
  Refusal reads_keys_of(LeaseId id) const;
  Refusal writes_keys_of(LeaseId id) const;
  // Passes if the client's auth revision is current or unset, which means that data read since its request may still be returned.
  Refusal is_still_valid() const;

  const node::Credential& who() const { return author_.credential; }

 private:
  enum class Way : std::uint8_t { read, write };
  // The checks that precede the range check. Returns null if they decide, with the result in `refused`; otherwise the user to check.
  const User* find_user(Refusal& refused) const;
  Refusal covers(Way way, std::string_view key, std::string_view end) const;
  Refusal covers_keys_of(Way way, LeaseId id) const;
  const KeyRanges& ranges(const User& user, Way way) const;

  const Users* users_;
  const Leases* leases_;
  Author author_;
};

// The permission checks of commands that are being applied.
Refusal refused_by(const Access& access, const etcdserverpb::PutRequest& request);
Refusal refused_by(const Access& access, const etcdserverpb::DeleteRangeRequest& request);
Refusal refused_by(const Access& access, const etcdserverpb::LeaseRevokeRequest& request);
// These were checked before they were proposed.
inline Refusal refused_by(const Access& /*access*/, const etcdserverpb::CompactionRequest& /*request*/) { return {}; }
inline Refusal refused_by(const Access& /*access*/, const etcdserverpb::LeaseGrantRequest& /*request*/) { return {}; }
inline Refusal refused_by(const Access& /*access*/, const etcdserverpb::LeaseCheckpointRequest& /*request*/) { return {}; }

// Checks the permissions for every branch of a transaction, over several turns if needed.
class TxnAccess {
 public:
  // The request outlives it.
  explicit TxnAccess(const etcdserverpb::TxnRequest& request) { levels_.push_back({&request, Part::compare, 0}); }

  // Runs one slice. A refusal ends the check. Requires: !is_done().
  Refusal run(const Access& access, const io::Slice& slice, io::Budget& budget);
  bool is_done() const { return levels_.empty(); }

 private:
  enum class Part : std::uint8_t { compare, success, failure };
  // A transaction of the tree; those below it in the stack are its parents.
  struct Level {
    const etcdserverpb::TxnRequest* request;
    Part part;
    int next;
  };
  Refusal step(const Access& access);
  Refusal authorize_operation(const Access& access, const etcdserverpb::RequestOp& operation);

  std::vector<Level> levels_;
};

}  // namespace etcd
