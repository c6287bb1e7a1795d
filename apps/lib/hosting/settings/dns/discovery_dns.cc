#include "apps/lib/hosting/settings/dns/discovery_dns.h"

#include <sys/epoll.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "core/base/url.h"
#include "io/address.h"
#include "io/real/handoff.h"
#include "io/real/socket_address.h"
#include "io/real/thread.h"

namespace hosting::inline lockstep_internal {
namespace {

std::vector<std::string> system_addresses(const std::string& host) {
  std::vector<std::string> texts;
  const base::Result<std::vector<io::real::SocketAddress>> found = io::real::look_up({host, 0});
  if (!found) return texts;
  for (const io::real::SocketAddress& one : *found) texts.push_back(one.address().host);
  return texts;
}

// One search. It caches the addresses that it resolves.
class Search {
 public:
  Search(const std::string& product, const std::string& name, const std::vector<std::string>& peer_urls, const DnsLookups& lookups)
      : product_(product), name_(name), lookups_(lookups) {
    for (const std::string& text : peer_urls) {
      if (base::Result<base::Url> url = base::parse_url(text)) own_urls_.push_back(std::move(*url));
    }
  }

  void add(const std::string& scheme, const std::vector<ServiceRecord>& records) {
    std::size_t others = 0;
    for (const ServiceRecord& record : records) {
      const std::string url = scheme + "://" + io::to_text(io::Address{record.target, record.port});
      if (addresses_of(record.target).empty()) {
        findings_.notes.push_back("cannot resolve " + record.target + "; skipping " + url);
        continue;
      }
      const base::Url* const own = own_url_at(record);
      if (own != nullptr && own->scheme != scheme) {
        mismatch_ = "bootstrap at " + url + " from DNS has scheme mismatch with expected peer " + own->text;
        findings_.notes.push_back(mismatch_);
        continue;
      }
      add_url(own != nullptr ? name_ : std::to_string(others++), url);
    }
  }

  DnsFindings take() {
    const auto is_self = [this](const node::InitialMember& one) { return one.name == name_; };
    const bool has_any = !findings_.members.empty() || !mismatch_.empty();
    if (has_any && std::none_of(findings_.members.begin(), findings_.members.end(), is_self)) {
      findings_.why_not = "cannot find local " + product_ + " member \"" + name_ + "\" in SRV records: ";
      findings_.why_not += mismatch_.empty() ? "no record resolves to an address and port of --initial-advertise-peer-urls" : mismatch_;
    }
    return std::move(findings_);
  }
  void add_note(std::string text) { findings_.notes.push_back(std::move(text)); }

 private:
  const std::vector<std::string>& addresses_of(const std::string& host) {
    const auto [found, is_new] = addresses_.try_emplace(host);
    if (is_new) found->second = lookups_.addresses(host);
    return found->second;
  }

  const base::Url* own_url_at(const ServiceRecord& record) {
    for (const base::Url& own : own_urls_) {
      if (own.port != record.port) continue;
      const std::vector<std::string>& here = addresses_of(own.host);
      const std::vector<std::string>& there = addresses_of(record.target);
      if (std::find_first_of(here.begin(), here.end(), there.begin(), there.end()) != here.end()) return &own;
    }
    return nullptr;
  }

  // As in --initial-cluster, a repeated name adds a URL to that member.
  void add_url(const std::string& name, const std::string& url) {
    std::vector<node::InitialMember>& members = findings_.members;
    const auto known = std::find_if(members.begin(), members.end(), [&name](const node::InitialMember& one) { return one.name == name; });
    if (known == members.end()) members.push_back({name, {url}});
    else known->peer_urls.push_back(url);
    findings_.notes.push_back("got bootstrap from DNS for " + product_ + "-server: " + name + "=" + url);
  }

  const std::string& product_;
  const std::string& name_;
  const DnsLookups& lookups_;
  std::vector<base::Url> own_urls_;
  std::map<std::string, std::vector<std::string>> addresses_;  // by host
  std::string mismatch_;
  DnsFindings findings_;
};

}  // namespace

DnsFindings find_in_dns(const DnsDiscovery& where, const std::string& name, const std::vector<std::string>& peer_urls,
                        const DnsLookups& lookups) {
  Search search(where.product, name, peer_urls, lookups);
  const std::string suffix = where.service.empty() ? "" : "-" + where.service;
  std::string failures;
  const auto look_up_records = [&](const std::string& service) {
    base::Result<std::vector<ServiceRecord>> records = lookups.services(service_name(service + suffix, where.domain));
    if (records) return std::move(*records);
    search.add_note(records.error().detail);
    failures += (failures.empty() ? "" : "; ") + records.error().detail;
    return std::vector<ServiceRecord>();
  };
  std::vector<ServiceRecord> secure = look_up_records(where.product + "-server-ssl");
  std::vector<ServiceRecord> plain = look_up_records(where.product + "-server");
  // A member that is listed for both services is assumed to use this member's scheme.
  const bool is_secure =
      std::any_of(peer_urls.begin(), peer_urls.end(), [](const std::string& url) { return url.starts_with("https://"); });
  std::vector<ServiceRecord>& others = is_secure ? plain : secure;
  const std::vector<ServiceRecord>& alike = is_secure ? secure : plain;
  std::erase_if(others, [&alike](const ServiceRecord& one) {
    return std::any_of(alike.begin(), alike.end(),
                       [&one](const ServiceRecord& it) { return it.target == one.target && it.port == one.port; });
  });
  search.add("https", secure);
  search.add("http", plain);
  DnsFindings findings = search.take();
  if (findings.members.empty() && findings.why_not.empty()) {
    findings.why_not = "error querying DNS SRV records for --discovery-srv " + where.domain + ": " +
                       (failures.empty() ? "none of their targets resolves to an address" : failures);
  }
  return findings;
}

struct DnsFinder::Shared {
  io::real::ToLoop<DnsFindings> findings;
};

DnsFinder::DnsFinder(io::real::RealLoop& loop, io::Observer& observer, DnsDiscovery where)
    : loop_(loop), observer_(observer), where_(std::move(where)), id_(loop.enroll(*this)), shared_(std::make_shared<Shared>()) {
  loop_.watch(id_, shared_->findings.descriptor(), EPOLLIN | EPOLLET);
}

DnsFinder::~DnsFinder() { loop_.retire(id_); }

void DnsFinder::find(const node::Config& self, node::FoundClusterListener& listener) {
  listener_ = &listener;
  name_ = self.name;
  token_ = self.initial_cluster_token;
  const auto search = [shared = shared_, where = where_, name = self.name, urls = self.initial_advertise_peer_urls] {
    shared->findings.hand_over(find_in_dns(where, name, urls, {&look_up_service, &system_addresses}));
  };
  if (std::optional<io::real::Thread> thread = io::real::try_start_thread("discovery", search)) return thread->detach();
  shared_->findings.hand_over(DnsFindings{{}, {}, "--discovery-srv " + where_.domain + ": cannot start a thread for the DNS lookup"});
}

void DnsFinder::on_ready(std::uint32_t /*events*/) {
  std::vector<DnsFindings> arrived;
  shared_->findings.take(arrived);
  if (arrived.empty() || listener_ == nullptr) return;
  DnsFindings& findings = arrived.front();
  for (const std::string& note : findings.notes) observer_.log(io::Level::info, note, {{"discovery-srv", std::string_view(where_.domain)}});
  node::FoundClusterListener& listener = *std::exchange(listener_, nullptr);
  if (!findings.why_not.empty()) return listener.on_cluster_found(base::fail(base::Code::invalid, findings.why_not));
  listener.on_cluster_found(node::FoundCluster{std::move(findings.members), token_});
}

}  // namespace hosting
