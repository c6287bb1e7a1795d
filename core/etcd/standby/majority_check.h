// core/etcd/standby/majority_check.h: checks that a majority of the source's voters agrees with the member that the standby follows.
//
// An etcd member can lose or repeat writes without any error (etcd #13766), and then serves another history under the same IDs. The other
// voters are sought at --standby-source and at the URLs that they advertise.
//
// If too few of them can be reached and none disagrees, the check passes with a warning, unless --standby-source names enough endpoints
// for a majority. An operator may have no route to the other members, or may want to spare them the hashes.
#pragma once

#include <cstdint>
#include <deque>
#include <list>
#include <optional>
#include <set>
#include <string>

#include "core/etcd/standby/session.h"
#include "core/etcd/standby/source_member.h"

namespace etcd::inline lockstep_internal {

class MajorityCheck {
 public:
  // `was_compared` is false if no other voter took part.
  using OnPassed = std::function<void(bool was_compared)>;

  // Compares the voters' revisions, which is cheap, or else their hashes with `hash`, which `member` has sent. Ends the session if the
  // check fails. Requires: `member` has responded to a linearizable read, and this object lives until the session is over.
  MajorityCheck(Session& session, Connection& member, const io::Address& address, std::optional<SourceHash> hash, OnPassed on_passed);
  MajorityCheck(const MajorityCheck&) = delete;
  MajorityCheck& operator=(const MajorityCheck&) = delete;

 private:
  // An address that may lead to another voter.
  struct Peer {
    std::string url;
    Connection* connection = nullptr;  // closed once the peer has been counted or given up
    std::uint64_t voter = 0;           // set once it has responded
  };

  void on_members(const etcdserverpb::MemberListResponse& list);
  void contact(const io::Address& address, bool is_named);
  void identify(Peer& peer);
  void compare_revisions(Peer& peer, int attempts_left);
  void compare_next_hash();
  void keep_alive(Peer& peer);
  void count(Peer& peer, const std::string& difference);
  void give_up(Peer& peer, const std::string& reason);
  void finish(Peer& peer);
  void conclude();
  std::size_t quorum() const { return voters_.size() / 2 + 1; }

  Session& session_;
  Connection& member_;
  const io::Address address_;
  const std::optional<SourceHash> hash_;
  const OnPassed on_passed_;
  std::set<std::uint64_t> voters_;
  std::set<std::uint64_t> found_;  // several addresses may lead to one voter
  std::list<Peer> peers_;
  std::deque<Peer*> hash_queue_;  // a hash stalls an etcd member, so only the first one is computing it
  std::size_t agreeing_count_ = 1;
  std::string difference_;
  std::string last_error_;
};

}  // namespace etcd
