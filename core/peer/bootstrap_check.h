// core/peer/bootstrap_check.h: before a member creates its WAL, it asks its peers whether they have seen it running.
//
// A member that lost its data has forgotten its votes and acknowledged entries. Under its old ID it could elect a leader that lacks a
// committed entry. So it is refused if any peer has seen it, and it waits until a majority of the voters, itself included, has not.
// docs/internals/fault-model.md describes the one case that this leaves open.
//
// By that rule, a majority that has lost its data founds an empty cluster. By the *strict* rule, a joining member needs a confirmation from
// one that admits it, and any other *awaits founding*:
//
//   - Every other member must confirm that it has not seen this one.
//   - One of them must admit it, or an operator must found the cluster at this member.
//
// An operator's request needs new responses, in which all members say that they are empty. This member then creates its WAL, and so has a
// cluster for the others to join. Nothing else is stored, so after a crash the cluster is either founded or not.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/peer/hello.h"
#include "core/peer/peer_question.h"
#include "core/raft/configuration.h"
#include "io/completion.h"
#include "io/world.h"

namespace peer::inline lockstep_internal {

// A unary call with sealed messages (docs/formats/peer.md).
inline constexpr std::string_view kBootstrapPath = "/lockstep.peer.Peer/Bootstrap";
// What the callee says. All but the first confirm that it has never seen the caller.
enum class BootstrapReport : std::uint8_t {
  seen,
  never_seen,
  // Only a member with the strict rule gives these two, instead of `never_seen`.
  empty,   // it has no WAL
  closed,  // it has data, but no cluster that the caller could join (MemberHistory::admits())
};
std::string_view to_text(BootstrapReport report);
// The request carries the cluster, `from` and `to`.
std::string encode_bootstrap_request(const Hello& hello);
std::optional<Hello> decode_bootstrap_request(std::string_view bytes);

inline constexpr std::string_view kAwaitsFoundingText =
    "the data directory is empty, so this member waits until all members respond and one has a cluster to join; if the cluster is new, "
    "run `lockstep found --endpoints DATA-DIR` at one member";

// etcd's error for a member that has run before but has no data. Self-repair takes it for a lost disk.
base::Error already_bootstrapped(base::MemberId member, std::string_view evidence);
bool is_already_bootstrapped(const base::Error& error);

// What the service's own state says about members that have run. It covers members that ran before peers kept a record (seen_peers.h).
class MemberHistory {
 public:
  // Requires: the replica has started.
  virtual bool has_run(base::MemberId member) const = 0;
  // Whether that member, which is empty, would get this one's state. Otherwise it might outvote this one together with other empty members.
  // Requires: the replica has started.
  virtual bool admits(base::MemberId member) const = 0;
  // The path of a method of the service that provides the same information. It is used for peers with another cluster ID.
  virtual std::string_view fallback_path() const = 0;
  virtual bool has_run(base::MemberId member, const std::string& fallback_response) const = 0;

 protected:
  ~MemberHistory() = default;
};

struct BootstrapOptions {
  std::map<base::MemberId, std::vector<io::Address>> members;  // may include this member
  // The member joins a running cluster. Its member list may be outdated, so one response is enough.
  bool is_joining = false;
  // It outlives the member.
  const MemberHistory* history = nullptr;
  bool is_strict = false;

  bool awaits_founding() const { return is_strict && !is_joining; }
};

// Gets the result of an operator's request to found the cluster. `unavailable`: a member does not respond. `invalid`: one has data.
using FoundingCallback = std::function<void(const base::Status& result)>;

class BootstrapCheck final {
 public:
  // `done` completes once, on a turn of its own, and may destroy the check. The error is `invalid`.
  // Requires: there are other members, or this one awaits founding.
  BootstrapCheck(const io::World& world, const Identity& identity, const raft::Configuration& configuration,
                 const BootstrapOptions& options, io::Completion& done);
  BootstrapCheck(const BootstrapCheck&) = delete;
  BootstrapCheck& operator=(const BootstrapCheck&) = delete;

  // Records what a peer reported in a request of its own. A member behind a firewall may have no other way to learn it.
  void on_report(base::MemberId peer, BootstrapReport report);
  // `done` follows on a later turn, unless the check is destroyed first. Requires: the member awaits founding.
  void found(FoundingCallback done);

 private:
  // One address of one peer.
  struct Target {
    base::MemberId peer;
    io::Address address;
    std::unique_ptr<PeerQuestion> question;
    bool is_in_fallback = false;
    std::string logged_error;
  };

  void on_timer();
  void on_peer_answer(PeerQuestion& question, std::optional<std::string> response);
  void on_failure(Target& target);
  void send_request(Target& target) const;
  void schedule();
  void await_founding();
  void finish(const base::Status& status);
  void answer_operators(const base::Status& result);
  std::string unconfirmed_text() const;
  bool has_majority() const;
  bool is_asking() const;

  const io::World& world_;
  const Identity identity_;
  const MemberHistory* const history_;
  const bool is_strict_;
  const bool awaits_founding_;
  io::Completion& done_;
  std::vector<Target> targets_;
  std::set<base::MemberId> learners_;  // their confirmations do not count
  std::size_t needed_ = 0;             // confirmations of other members
  std::set<base::MemberId> confirmed_;
  base::MemberId seen_by_;
  base::Instant warn_at_;
  // Once there is a majority, the remaining peers are asked again and have until this time to object.
  std::optional<base::Instant> objections_until_;

  // Only a member that awaits founding uses the rest.
  std::map<base::MemberId, BootstrapReport> reports_;  // the newest of each listed member
  std::vector<FoundingCallback> operators_;
  base::Instant refuses_operators_at_;
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace peer
