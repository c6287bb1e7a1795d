#include "apps/lockstep/cluster/new_member.h"

#include <algorithm>

#include "apps/lib/hosting/settings/urls.h"
#include "apps/lib/runs/shell_word.h"
#include "apps/lockstep/doctor/facts.h"
#include "apps/lockstep/doctor/report.h"
#include "core/base/assert.h"
#include "core/base/text.h"

namespace lockstep {

namespace {

base::Url url_at(const std::string& scheme, const std::string& host, std::uint16_t port) {
  const std::string bracketed = !host.contains(':') ? host : "[" + host + "]";
  return {scheme + "://" + bracketed + ":" + std::to_string(port), scheme, host, port};
}

// Leaves out unix sockets.
std::vector<base::Url> http_urls(const std::vector<std::string>& texts) {
  std::vector<base::Url> urls;
  for (const std::string& text : texts) {
    if (const base::Result<base::Url> url = hosting::read_url(text); url && url->scheme.starts_with("http")) urls.push_back(*url);
  }
  return urls;
}

bool has_address_of(const std::vector<base::Url>& urls, const base::Url& url) {
  const auto host_of = [](const base::Url& one) { return one.host == "localhost" ? "127.0.0.1" : one.host; };
  return std::ranges::any_of(urls, [&](const base::Url& one) { return one.port == url.port && host_of(one) == host_of(url); });
}

// A listener needs an IP address. Only the member's machine knows which one a host name has there, so it listens on all.
std::string listen_urls(const std::vector<base::Url>& advertised) {
  std::vector<std::string> texts;
  for (const base::Url& url : advertised) {
    const bool can_bind = url.host == "localhost" || hosting::is_ip_address(url.host);
    std::string text = can_bind ? url.text : url_at(url.scheme, "0.0.0.0", url.port).text;
    if (!std::ranges::contains(texts, text)) texts.push_back(std::move(text));
  }
  return base::joined(texts, ",");
}

// A joining member matches the others by their peer URLs, so their names only have to be distinct. The ID replaces a name that is not.
std::string initial_cluster(const MemberList& list, std::uint64_t id, const std::string& name) {
  std::vector<std::string> entries;
  for (const ListedMember& member : list.members) {
    const auto has_its_name = [&member](const ListedMember& other) { return other.name == member.name; };
    const bool is_usable = is_member_name(member.name) && std::ranges::count_if(list.members, has_its_name) == 1;
    const std::string prefix = (member.id == id ? name : is_usable ? member.name : base::hex(member.id)) + "=";
    for (const std::string& url : member.peer_urls) entries.push_back(prefix + url);
  }
  std::sort(entries.begin(), entries.end());
  return base::joined(entries, ",");
}

}  // namespace

base::Result<std::vector<base::Url>> read_member_urls(std::string_view flag, std::string_view text) {
  base::Result<std::vector<base::Url>> urls = hosting::read_urls(text);
  const auto is_usable = [](const base::Url& url) {
    const bool is_wildcard = url.host.find_first_not_of("0.:") == std::string::npos;
    return url.scheme.starts_with("http") && url.port != 0 && !is_wildcard;
  };
  if (urls && std::all_of(urls->begin(), urls->end(), is_usable)) return urls;
  return base::fail(base::Code::invalid, "--" + std::string(flag) +
                                             " takes the URLs at which the member is reached, as http://HOST:PORT or " +
                                             "https://HOST:PORT" + (text.empty() ? "" : ", not `" + std::string(text) + "`"));
}

std::vector<std::string> url_texts(const std::vector<base::Url>& urls) {
  std::vector<std::string> texts;
  texts.reserve(urls.size());
  for (const base::Url& url : urls) texts.push_back(url.text);
  return texts;
}

bool is_member_name(std::string_view name) {
  return !name.empty() && name.find_first_of(",=&;%+ ") == std::string_view::npos && printable(name) == name;
}

const ListedMember* added_earlier(const MemberList& list, const NewMember& member) {
  const auto has_name = [&member](const ListedMember& other) { return other.name == member.name; };
  if (std::ranges::any_of(list.members, has_name)) return nullptr;
  const std::vector<std::string> urls = url_texts(member.peer_urls);
  const auto found = std::ranges::find_if(list.members, [&](const ListedMember& other) {
    return other.name.empty() && other.is_learner == member.is_learner && other.peer_urls == urls;
  });
  return found == list.members.end() ? nullptr : &*found;
}

base::Status check_is_new(const MemberList& list, const NewMember& member) {
  for (const ListedMember& other : list.members) {
    const std::string remedy = ", or first run `lockstep member remove " + base::hex(other.id) + "` to replace it";
    if (other.name == member.name) {
      return base::fail(base::Code::invalid, "the cluster already has a member named " + member.name + "; choose another name" + remedy);
    }
    for (const base::Url& url : member.peer_urls) {
      if (!has_address_of(http_urls(other.peer_urls), url)) continue;
      return base::fail(base::Code::invalid,
                        "member " + name_and_id(other) + " already has the peer URL " + url.text + "; choose another" + remedy);
    }
  }
  return {};
}

base::Result<std::vector<base::Url>> client_urls_for(const MemberList& list, const NewMember& member) {
  ASSERT(!member.peer_urls.empty());
  std::vector<base::Url> of_clients;
  std::vector<base::Url> taken = member.peer_urls;
  for (const ListedMember& other : list.members) {
    for (const base::Url& url : http_urls(other.client_urls)) of_clients.push_back(url);
    for (const base::Url& url : http_urls(other.peer_urls)) taken.push_back(url);
  }
  // Several members may advertise the client URL of a proxy, but only if the operator says so.
  for (const base::Url& url : member.client_urls) {
    if (has_address_of(taken, url)) return base::fail(base::Code::invalid, url.text + " is a peer URL; choose another for --client-urls");
  }
  if (!member.client_urls.empty()) return member.client_urls;
  if (!of_clients.empty()) {
    const base::Url url = url_at(of_clients.front().scheme, member.peer_urls.front().host, of_clients.front().port);
    if (!has_address_of(taken, url) && !has_address_of(of_clients, url)) return std::vector{url};
  }
  return base::fail(base::Code::invalid,
                    "the new member cannot use the client port of the others; choose one with --client-urls=http://HOST:PORT");
}

JoinSettings join_settings(const MemberList& list, std::uint64_t id, const NewMember& member, const MemberProgram& program) {
  ASSERT(list.find(id) != nullptr);
  const std::string prefix = program.is_service ? "LOCKSTEP_" : "ETCD_";
  return {{prefix + "NAME", member.name},
          {prefix + "INITIAL_CLUSTER", initial_cluster(list, id, member.name)},
          {prefix + "INITIAL_CLUSTER_STATE", "existing"},
          {prefix + "INITIAL_ADVERTISE_PEER_URLS", base::joined(url_texts(member.peer_urls), ",")},
          {prefix + "LISTEN_PEER_URLS", listen_urls(member.peer_urls)},
          {prefix + "ADVERTISE_CLIENT_URLS", base::joined(url_texts(member.client_urls), ",")},
          {prefix + "LISTEN_CLIENT_URLS", listen_urls(member.client_urls)}};
}

std::string join_command(const JoinSettings& settings, const MemberProgram& program) {
  std::string out;
  for (const auto& [variable, value] : settings) out += variable + "=" + printable(runs::shell_word(value)) + " \\\n";
  return out + printable(program.command) + "\n";
}

}  // namespace lockstep
