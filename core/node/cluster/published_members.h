// core/node/cluster/published_members.h: tells the bootstrap check that a member has run if it has published itself
// (behaviour reference §7.2).
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "core/api/cluster.pb.h"
#include "core/node/forwarding/paths.h"
#include "core/node/state/machine.h"
#include "core/peer/member.h"

namespace node::inline lockstep_internal {

class PublishedMembers final : public peer::MemberHistory {
 public:
  // All arguments outlive it.
  PublishedMembers(const Machine& machine, peer::Member& member, std::function<bool()> is_restored)
      : machine_(machine), member_(member), is_restored_(std::move(is_restored)) {}

  bool has_run(base::MemberId member) const override {
    return machine_.is_open() && machine_.members().is_published(member);  // a fenced store is not open
  }

  // A restored cluster must first have served with a majority of restored members.
  bool admits(base::MemberId member) const override {
    if (!machine_.is_open() || member_.replica().configuration().find(member) == nullptr) return false;
    return machine_.members().is_founded() || !is_restored_();
  }

  std::string_view fallback_path() const override { return kPeerMembersPath; }
  bool has_run(base::MemberId member, const std::string& fallback_response) const override {
    etcdserverpb::MemberListResponse list;
    const auto is_published = [member](const etcdserverpb::Member& one) { return one.id() == member.value() && one.clienturls_size() > 0; };
    return list.ParseFromString(fallback_response) && std::any_of(list.members().begin(), list.members().end(), is_published);
  }

 private:
  const Machine& machine_;
  peer::Member& member_;
  const std::function<bool()> is_restored_;
};

}  // namespace node
