#include "core/etcd/standby/source_member.h"

#include <doctest/doctest.h>

namespace etcd {

TEST_CASE("a standby knows the bugs of its source's release") {
  struct Case {
    const char* version;
    const char* storage_version;
    bool drops_compacted_deletions;
    bool nospace_replaces_corrupt;
  };
  constexpr Case kCases[] = {{"3.5.9", "", true, true},         {"3.5.15", "", true, true},      {"3.5.16", "", false, true},
                             {"3.6.0-alpha.0", "", true, true}, {"3.6.4", "3.5.0", false, true}, {"3.6.4", "3.6.0", false, false}};
  for (const Case& one : kCases) {
    etcdserverpb::StatusResponse status;
    status.set_version(one.version);
    status.set_storageversion(one.storage_version);
    CAPTURE(status.version());
    CHECK_EQ(release_bugs_of(status).drops_compacted_deletions, one.drops_compacted_deletions);
    CHECK_EQ(release_bugs_of(status).nospace_replaces_corrupt, one.nospace_replaces_corrupt);
  }
}

TEST_CASE("an invalid or repeated client URL of the source does not hide the others") {
  const std::vector<io::Address> expected = {{"a", 1, io::Security::none}, {"b", 2, io::Security::upstream}};
  CHECK(addresses_of_urls("http://a:1,nonsense,http://a:1,unix://socket:0,https://b:2") == expected);
  CHECK(addresses_of_urls("").empty());
}

}  // namespace etcd
