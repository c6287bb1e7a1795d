#include "core/etcd/standby/source_member.h"

#include <algorithm>
#include <optional>

#include "core/base/text.h"
#include "core/base/url.h"
#include "core/node/version.h"

namespace etcd::inline lockstep_internal {

SourceHash source_hash_of(const etcdserverpb::HashKVResponse& response, std::int64_t requested) {
  // etcd 3.5 does not say which revision it has hashed.
  const std::int64_t implied = requested > 0 ? requested : response.header().revision();
  return {response.hash_revision() > 0 ? response.hash_revision() : implied, std::max<std::int64_t>(1, response.compact_revision()),
          response.hash()};
}

std::string client_urls_of(const etcdserverpb::MemberListResponse& list) {
  std::string urls;
  for (const etcdserverpb::Member& member : list.members()) {
    for (const std::string& url : member.clienturls()) urls += (urls.empty() ? "" : ",") + url;
  }
  return urls;
}

std::vector<io::Address> addresses_of_urls(std::string_view urls) {
  std::vector<io::Address> addresses;
  for (const std::string_view text : base::split_nonempty(urls, ',')) {
    const base::Result<base::Url> url = base::parse_url(text);
    if (!url || !url->scheme.starts_with("http")) continue;
    const io::Address address{url->host, url->port, url->scheme == "https" ? io::Security::upstream : io::Security::none};
    if (!std::ranges::contains(addresses, address)) addresses.push_back(address);
  }
  return addresses;
}

ReleaseBugs release_bugs_of(const etcdserverpb::StatusResponse& status) {
  // A version that cannot be parsed, such as 3.6.0-alpha.0, is assumed to have both bugs.
  const node::Version release = node::parse_version(status.version()).value_or(node::Version());
  // During an upgrade or a downgrade, the storage version shows that other members may run 3.5.
  const node::Version oldest = std::min(release, node::parse_version(status.storageversion()).value_or(release));
  return {.drops_compacted_deletions = release < node::Version{3, 5, 16}, .nospace_replaces_corrupt = oldest < node::Version{3, 6, 0}};
}

}  // namespace etcd
