#include "core/node/discovery/register.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "core/base/assert.h"
#include "core/base/number.h"
#include "core/base/text.h"
#include "core/base/url.h"

namespace node::inline lockstep_internal {

namespace {

// etcd makes paths of its keys, and so `a//b` and `x/../a/b` are one token.
std::string register_path(std::string_view token, std::string_view rest) {
  std::vector<std::string_view> parts = {"_etcd", "registry"};
  for (const std::string_view text : {token, rest}) {
    for (const std::string_view part : base::split_nonempty(text, '/')) {
      if (part == ".") continue;
      if (part != "..") {
        parts.push_back(part);
      } else if (!parts.empty()) {
        parts.pop_back();
      }
    }
  }
  std::string path;
  for (const std::string_view part : parts) path.append("/").append(part);
  return path;
}

std::unexpected<base::Error> invalid_url(std::string_view text) {
  return base::fail(base::Code::invalid, "discovery: invalid peer URL: a member has registered as \"" + std::string(text) + "\"");
}

base::Result<InitialMember> parse_registered(std::string_view text) {
  InitialMember member;
  for (const std::string_view part : base::split(text, ',')) {
    const std::string_view one = base::trimmed(part);
    if (one.empty()) continue;
    const std::size_t equals = one.find('=');
    if (equals == std::string_view::npos) return invalid_url(text);
    const base::Result<base::Url> url = base::parse_url(one.substr(equals + 1));
    const std::string_view name = one.substr(0, equals);
    if (!url || (!member.peer_urls.empty() && member.name != name)) return invalid_url(text);
    member.name = name;
    member.peer_urls.push_back(url->text);
  }
  return member;
}

}  // namespace

std::string register_size_key(std::string_view token) { return register_path(token, "_config/size"); }
std::string register_members_key(std::string_view token) { return register_path(token, "members"); }
std::string register_member_key(std::string_view token, base::MemberId member) {
  return register_members_key(token) + "/" + base::to_text(member);
}

std::optional<std::size_t> parse_register_size(std::string_view value) {
  if (value.starts_with('+')) value.remove_prefix(1);
  const std::optional<std::int64_t> size = base::parse_number<std::int64_t>(value);
  if (!size || *size <= 0) return std::nullopt;
  return static_cast<std::size_t>(*size);
}

std::string registered_text(const std::string& name, std::vector<std::string> peer_urls) {
  std::ranges::sort(peer_urls);
  std::string text;
  for (const std::string& url : peer_urls) {
    if (!text.empty()) text += ',';
    text.append(name).append("=").append(url);
  }
  return text;
}

std::vector<RegisteredMember> registered_members(const etcdserverpb::RangeResponse& response) {
  std::vector<RegisteredMember> members;
  for (const mvccpb::KeyValue& kv : response.kvs()) {
    const std::string_view text = base::trimmed(kv.value());
    if (text.find('=') == std::string_view::npos) continue;
    members.push_back({std::string(base::trimmed(kv.key())), std::string(text), kv.create_revision()});
  }
  std::sort(members.begin(), members.end(), [](const RegisteredMember& left, const RegisteredMember& right) {
    return left.create_revision != right.create_revision ? left.create_revision < right.create_revision : left.key < right.key;
  });
  return members;
}

bool is_register_full(const std::vector<RegisteredMember>& members, std::size_t size, std::string_view own_key) {
  const auto own = std::ranges::find_if(members, [own_key](const RegisteredMember& one) { return one.key == own_key; });
  return static_cast<std::size_t>(own - members.begin()) >= size;
}

base::Result<std::vector<InitialMember>> cluster_of(const std::vector<RegisteredMember>& members, std::size_t size) {
  ASSERT(members.size() >= size);
  std::vector<InitialMember> cluster;
  std::set<std::string> names;
  std::set<std::string> urls;
  for (std::size_t i = 0; i < size; ++i) {
    base::Result<InitialMember> member = parse_registered(members[i].text);
    if (!member) return base::fail(member.error());
    if (!names.insert(member->name).second) {
      return base::fail(base::Code::invalid, "discovery: two members have registered with the name \"" + member->name +
                                                 "\": give each its own --name, and begin again with a new token");
    }
    for (const std::string& url : member->peer_urls) {
      if (!urls.insert(url).second) {
        return base::fail(base::Code::invalid,
                          "discovery cluster has duplicate url " + url +
                              ": give each member its own --initial-advertise-peer-urls, and begin again with a new token");
      }
    }
    cluster.push_back(std::move(*member));
  }
  return cluster;
}

}  // namespace node
