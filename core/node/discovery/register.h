// core/node/discovery/register.h: the keys in a discovery service through which the members of a new cluster find each other (discovery
// reference §1).
//
//   /_etcd/registry/TOKEN/_config/size        "3", written by the operator
//   /_etcd/registry/TOKEN/members/8e9e05c5…   "m1=http://10.0.0.1:2380", written by each member
//
// The members that registered first form the cluster. A key's create revision never changes, so every reader of a full register finds the
// same members.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/kv.pb.h"
#include "core/base/ids.h"
#include "core/base/result.h"
#include "core/node/config.h"

namespace node::inline lockstep_internal {

std::string register_size_key(std::string_view token);
std::string register_members_key(std::string_view token);  // what the keys of all members begin with
std::string register_member_key(std::string_view token, base::MemberId member);

// Nothing for what is no number above 0.
std::optional<std::size_t> parse_register_size(std::string_view value);

// Returns a text such as `name=url,name=url2`.
std::string registered_text(const std::string& name, std::vector<std::string> peer_urls);

struct RegisteredMember {
  std::string key;
  std::string text;
  std::int64_t create_revision = 0;
};

// The members of a register, the first first. Without records that no member has written.
std::vector<RegisteredMember> registered_members(const etcdserverpb::RangeResponse& response);

// Whether `size` others were before the member with this key. One that is not there yet would be the last.
bool is_register_full(const std::vector<RegisteredMember>& members, std::size_t size, std::string_view own_key);

// The first `size` of them. invalid: what they say makes no cluster. Requires: there are as many.
base::Result<std::vector<InitialMember>> cluster_of(const std::vector<RegisteredMember>& members, std::size_t size);

}  // namespace node
