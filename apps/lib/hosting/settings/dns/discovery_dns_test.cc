#include "apps/lib/hosting/settings/dns/discovery_dns.h"

#include <doctest/doctest.h>

#include <map>

using namespace hosting;

namespace {

struct Records {
  std::map<std::string, std::vector<ServiceRecord>> services;
  std::map<std::string, std::vector<std::string>> hosts = {{"a.test", {"10.0.0.1"}}, {"b.test", {"10.0.0.2"}}, {"10.0.0.1", {"10.0.0.1"}}};

  DnsLookups lookups() const {
    return {[this](const std::string& name) -> base::Result<std::vector<ServiceRecord>> {
              const auto found = services.find(name);
              if (found == services.end()) return base::fail(base::Code::not_found, "lookup " + name + ": no such host");
              return found->second;
            },
            [this](const std::string& host) {
              const auto found = hosts.find(host);
              return found == hosts.end() ? std::vector<std::string>() : found->second;
            }};
  }
  DnsFindings find(const std::string& own_url, const std::string& service = "") const {
    return find_in_dns({"test", service}, "me", {own_url}, lookups());
  }
};

std::string text_of_members(const DnsFindings& findings) {
  std::string text;
  for (const node::InitialMember& one : findings.members) {
    for (const std::string& url : one.peer_urls) text += (text.empty() ? "" : ",") + one.name + "=" + url;
  }
  return text;
}

}  // namespace

TEST_CASE("the record of this member's address and port is this member") {
  Records dns;
  dns.services["_etcd-server._tcp.test"] = {{"b.test", 2380}, {"a.test", 2380}, {"a.test", 2381}, {"gone.test", 2380}};
  for (const std::string url : {"http://a.test:2380", "http://10.0.0.1:2380"}) {
    CHECK(text_of_members(dns.find(url)) == "0=http://b.test:2380,me=http://a.test:2380,1=http://a.test:2381");
    CHECK(dns.find(url).why_not.empty());
  }
  CHECK(dns.find("http://a.test:9").why_not.starts_with("cannot find local etcd member \"me\" in SRV records"));
}

TEST_CASE("https and http records are merged, and a member listed in both uses this member's scheme") {
  Records dns;
  dns.services["_etcd-server-ssl-x._tcp.test"] = {{"a.test", 1}, {"b.test", 1}};
  dns.services["_etcd-server-x._tcp.test"] = {{"b.test", 2}};
  CHECK(text_of_members(dns.find("https://a.test:1", "x")) == "me=https://a.test:1,0=https://b.test:1,0=http://b.test:2");
  dns.services["_etcd-server-x._tcp.test"] = dns.services["_etcd-server-ssl-x._tcp.test"];
  CHECK(text_of_members(dns.find("https://a.test:1", "x")) == "me=https://a.test:1,0=https://b.test:1");
  CHECK(text_of_members(dns.find("http://a.test:1", "x")) == "me=http://a.test:1,0=http://b.test:1");
}

TEST_CASE("the error for missing SRV records lists the names that were queried") {
  Records dns;
  CHECK(dns.find("http://a.test:1").why_not ==
        "error querying DNS SRV records for --discovery-srv test: lookup _etcd-server-ssl._tcp.test: no such host; lookup "
        "_etcd-server._tcp.test: no such host");
  dns.services["_etcd-server-ssl._tcp.test"] = {{"a.test", 1}, {"b.test", 1}};
  CHECK(dns.find("http://a.test:1").why_not.find("has scheme mismatch with expected peer http://a.test:1") != std::string::npos);
}
