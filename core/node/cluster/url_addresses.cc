#include "core/node/cluster/url_addresses.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/assert.h"
#include "core/base/url.h"

namespace node::inline lockstep_internal {

namespace {

// These values follow etcd's netutil.go and config.go.
constexpr base::Duration kLookUpInterval = std::chrono::seconds(1);
constexpr base::Duration kSearchTimeout = std::chrono::seconds(30);

constexpr std::string_view kLocalHost = "localhost";

}  // namespace

bool UrlAddresses::are_same(const PeerUrls& left, const PeerUrls& right) const {
  if (left.size() != right.size()) return false;
  PeerUrls rest = right;
  // Match equal texts first, so that a match by address does not use up a URL that has an exact match.
  PeerUrls others;
  for (const std::string& url : left) {
    const auto found = std::find(rest.begin(), rest.end(), url);
    if (found == rest.end()) {
      others.push_back(url);
    } else {
      rest.erase(found);
    }
  }
  for (const std::string& url : others) {
    const auto found = std::find_if(rest.begin(), rest.end(), [&](const std::string& one) { return is_same(url, one); });
    if (found == rest.end()) return false;
    rest.erase(found);
  }
  return true;
}

bool UrlAddresses::is_same(const std::string& left, const std::string& right) const {
  const base::Result<base::Url> one = base::parse_url(left);
  const base::Result<base::Url> other = base::parse_url(right);
  if (!one || !other || one->scheme != other->scheme || one->port != other->port) return false;
  return one->host == other->host || have_common_address(one->host, other->host);
}

bool UrlAddresses::have_common_address(const std::string& left, const std::string& right) const {
  const auto one = addresses_.find(left);
  const auto other = addresses_.find(right);
  if (one == addresses_.end() || other == addresses_.end()) return false;
  return std::find_first_of(one->second.begin(), one->second.end(), other->second.begin(), other->second.end()) != one->second.end();
}

AddressSearch::AddressSearch(const io::World& world, HostNames& names, UrlAddresses& addresses, OnAddressesLearnt on_learnt)
    : world_(world), names_(names), addresses_(addresses), on_learnt_(on_learnt) {}

AddressSearch::~AddressSearch() { drop_all(); }

void AddressSearch::start(const PeerUrls& urls) {
  ASSERT(questions_.empty());
  std::set<std::string> hosts;
  for (const std::string& text : urls) {
    const base::Result<base::Url> url = base::parse_url(text);
    if (url && (url->scheme == "http" || url->scheme == "https") && url->host != kLocalHost) hosts.insert(url->host);
  }
  for (const std::string& host : hosts) questions_.push_back(std::make_unique<Question>(*this, host));
  const base::Instant now = world_.clock.now();
  deadline_ = questions_.empty() ? now : now + kSearchTimeout;
  world_.clock.arm(timer_, std::min(now + kLookUpInterval, deadline_));
  start_lookups();
}

void AddressSearch::start_lookups() {
  for (const std::unique_ptr<Question>& question : questions_) {
    if (std::exchange(question->is_asked, true)) continue;
    names_.look_up(question->host, *question);
  }
}

void AddressSearch::on_answer(Question& question, std::vector<std::string> addresses) {
  ASSERT(question.is_asked);
  question.is_asked = false;
  if (addresses.empty()) {
    return world_.observer.log(io::Level::warn, "failed to resolve URL Host; trying again", {{"host", std::string_view(question.host)}});
  }
  addresses_.learn(question.host, std::move(addresses));
  std::erase_if(questions_, [&question](const std::unique_ptr<Question>& one) { return one.get() == &question; });
  const bool is_over = questions_.empty();
  if (is_over) drop_all();
  on_learnt_(is_over);
}

void AddressSearch::on_timer() {
  const base::Instant now = world_.clock.now();
  if (now < deadline_) {
    world_.clock.arm(timer_, std::min(now + kLookUpInterval, deadline_));
    return start_lookups();
  }
  drop_all();
  on_learnt_(true);
}

void AddressSearch::drop_all() {
  timer_.disarm();
  for (const std::unique_ptr<Question>& question : questions_) names_.cancel(*question);
  questions_.clear();
}

}  // namespace node
