// apps/lockstep/cluster/new_member.h: checks a member that is to be added, and derives the settings with which it starts.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apps/lockstep/cluster/member_list.h"
#include "core/base/result.h"
#include "core/base/url.h"

namespace lockstep {

struct NewMember {
  std::string name;
  std::vector<base::Url> peer_urls;    // sorted, and not empty
  std::vector<base::Url> client_urls;  // empty until client_urls_for() has chosen them
  bool is_learner = false;
};

// The program that the cluster's members run.
struct MemberProgram {
  std::string command;  // one shell word
  bool is_service = false;
};

// The value of a flag that lists http or https URLs, sorted.
base::Result<std::vector<base::Url>> read_member_urls(std::string_view flag, std::string_view text);
std::vector<std::string> url_texts(const std::vector<base::Url>& urls);
// Whether --initial-cluster can contain the name. etcd parses that flag as the query of a URL.
bool is_member_name(std::string_view name);

// The member that an earlier run of the same command has added, and that has not started yet. Null if there is none.
const ListedMember* added_earlier(const MemberList& list, const NewMember& member);
// Fails if another member has the name or one of the peer URLs.
base::Status check_is_new(const MemberList& list, const NewMember& member);
// The member's own client URLs, or else its peer host with the scheme and the client port of the others. Fails if that address is taken.
base::Result<std::vector<base::Url>> client_urls_for(const MemberList& list, const NewMember& member);

// The names and values of environment variables.
using JoinSettings = std::vector<std::pair<std::string, std::string>>;
// Requires: `list` contains the new member under `id`.
JoinSettings join_settings(const MemberList& list, std::uint64_t id, const NewMember& member, const MemberProgram& program);
// A shell command of several lines, to which flags can be appended. It leaves no variable set in the shell.
std::string join_command(const JoinSettings& settings, const MemberProgram& program);

}  // namespace lockstep
