#include "apps/lockstep/doctor/gather.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "apps/lockstep/bench/options.h"
#include "io/real/tls/credentials.h"

namespace lockstep {

namespace {

// Limits how many endpoints a server can make us probe. No real cluster has this many.
constexpr std::size_t kAddressesMax = 64;
constexpr base::Duration kLook = std::chrono::milliseconds(20);
// A cluster that can elect a leader does so within this time.
constexpr base::Duration kElection = std::chrono::seconds(3);

class Gathering {
 public:
  Gathering(BenchWorld& world, const GatherOptions& options, io::tls::Side& pages) : world_(world), options_(options), pages_(pages) {
    login_.use(options.user);
    if (!login_.has_user() && !options.token.empty()) login_.take_token(options.token);
    has_plain_ = std::any_of(options.endpoints.begin(), options.endpoints.end(),
                             [](const io::Address& address) { return address.security == io::Security::none; });
    for (const io::Address& address : options.endpoints) add_probe(address, true);
  }

  base::Status perform() {
    while (!std::all_of(probes_.begin(), probes_.end(), [](const auto& probe) { return probe->is_over(); })) {
      world_.real().run_turn(kLook);
      if (world_.is_interrupted()) return base::fail(base::Code::unavailable, "interrupted");
      for (const auto& probe : probes_) probe->advance();
      probe_listed_members();
    }
    return {};
  }

  std::vector<ProbeResult> take_answers() {
    std::vector<ProbeResult> answers;
    answers.reserve(probes_.size());
    for (const auto& probe : probes_) answers.push_back(probe->take_answer());
    return answers;
  }

 private:
  void add_probe(const io::Address& address, bool is_given) {
    const bool is_known =
        std::any_of(probes_.begin(), probes_.end(), [&address](const auto& probe) { return probe->address() == address; });
    if (is_known || probes_.size() >= kAddressesMax) return;
    // If all given endpoints use TLS, do not send the token in plain text to a discovered endpoint.
    const bool may_have_token = is_given || has_plain_ || address.security != io::Security::none;
    probes_.push_back(std::make_unique<Probe>(world_, pages_, login_, address, is_given, may_have_token, options_.timeouts));
  }

  void probe_listed_members() {
    std::vector<io::Address> listed;
    for (const auto& probe : probes_) {
      for (const ListedMember& member : probe->members()) {
        for (const std::string& url : member.client_urls) {
          if (const std::optional<io::Address> address = parse_address(url)) listed.push_back(*address);
        }
      }
    }
    for (const io::Address& address : listed) add_probe(address, false);
  }

  BenchWorld& world_;
  const GatherOptions& options_;
  io::tls::Side& pages_;
  Login login_;
  bool has_plain_ = false;  // the operator named an endpoint without TLS
  std::vector<std::unique_ptr<Probe>> probes_;
};

bool is_from_closed_standby(const ProbeResult& answer) {
  const std::vector<Metrics::Sample>& info = answer.metrics.all("lockstep_standby_info");
  return !info.empty() && info.front().label("client_port") == "closed";
}

// Whether no member has a leader although a quorum responds.
bool may_be_electing(const std::vector<MemberFacts>& members) {
  std::size_t voters = 0;
  std::size_t answering = 0;
  for (const MemberFacts& member : members) {
    if (member.answer && member.answer->status.leader != 0) return false;
    if (member.listed.is_learner) continue;
    ++voters;
    if (member.answer) ++answering;
  }
  return 2 * answering > voters;
}

base::Status wait(BenchWorld& world, base::Duration time) {
  const base::Instant end = world.world().clock.now() + time;
  while (world.world().clock.now() < end) {
    world.real().run_turn(kLook);
    if (world.is_interrupted()) return base::fail(base::Code::unavailable, "interrupted");
  }
  return {};
}

// A world plus the TLS state for HTTP requests, whose handshakes may still be running at destruction.
class ProbingWorld {
 public:
  explicit ProbingWorld(io::real::tls::Settings for_pages) {
    for_pages.offers_http2 = false;
    pages_.emplace("client", std::make_shared<io::real::tls::Credentials>(std::move(for_pages)), bench_.real().world().workers);
  }
  ~ProbingWorld() { bench_.real().abandon(); }
  ProbingWorld(const ProbingWorld&) = delete;
  ProbingWorld& operator=(const ProbingWorld&) = delete;

  BenchWorld& bench() { return bench_; }
  io::tls::Side& pages() { return *pages_; }

 private:
  BenchWorld bench_;
  std::optional<io::tls::Side> pages_;
};

}  // namespace

base::Result<ClusterFacts> gather(const GatherOptions& options) {
  ProbingWorld asking(options.tls);
  BenchWorld& world = asking.bench();
  if (const base::Status secured = world.secure(options.tls); !secured) return base::fail(secured.error());
  ClusterFacts facts;
  for (bool is_second = false;; is_second = true) {
    Gathering gathering(world, options, asking.pages());
    if (const base::Status done = gathering.perform(); !done) return base::fail(done.error());
    facts.answers = gathering.take_answers();
    // The URLs that such a standby advertises are closed, or still lead to its source.
    facts.is_closed_standby = std::any_of(facts.answers.begin(), facts.answers.end(), is_from_closed_standby);
    if (facts.is_closed_standby) std::erase_if(facts.answers, [](const ProbeResult& answer) { return !answer.is_given; });
    facts.members = facts.is_closed_standby ? std::vector<MemberFacts>() : members_of(facts.answers);
    facts.has_list = !facts.members.empty();
    if (!facts.has_list) facts.members = members_without_list(facts.answers);
    // An election in progress is not a problem, so wait for it and probe again.
    if (is_second || !may_be_electing(facts.members)) break;
    if (const base::Status waited = wait(world, kElection); !waited) return base::fail(waited.error());
  }
  facts.now = world.world().clock.wall_now().nanoseconds / 1000000000;
  if (options.tls.own.is_given()) {
    const auto own = io::real::tls::read_certificates(options.tls.own.certificate_file);
    if (!own) return base::fail(own.error());
    for (const io::real::tls::X509Ptr& certificate : *own) facts.own_certificates.push_back(io::real::tls::validity_of(*certificate));
    facts.shows_certificate = true;
  }
  return facts;
}

}  // namespace lockstep
