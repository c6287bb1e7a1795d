#include "sim/service/limits/bulk_run.h"

#include <chrono>
#include <variant>

#include "core/node/server/server.h"
#include "io/work_list.h"
#include "sim/addresses.h"
#include "sim/service/oracles/limit_oracle.h"

namespace sim::service::inline lockstep_internal {

class BulkRun::Member final : public io::sim::Program, io::Observer, node::ServerListener {
 public:
  Member(io::sim::Node& node, std::uint32_t member, BulkRun& run, MemberHost& host)
      : run_(run),
        member_(member),
        host_(host),
        own_(node.world()),
        world_{own_.clock, own_.loop, own_.disk, own_.network, own_.random, own_.workers, *this},
        server_(world_, make_application(node), *this) {
    server_.start();
  }
  void check_invariants() const override { server_.check_invariants(); }

 private:
  std::unique_ptr<node::Application> make_application(io::sim::Node& node) {
    ::service::Options options;
    node::Config& config = options.config;
    config.name = member_name(member_);
    config.listen_client = {client_address(member_)};
    config.listen_peer = {peer_address(member_)};
    config.advertise_client_urls = {client_url(member_)};
    config.initial_advertise_peer_urls = {peer_url(member_)};
    config.initial_cluster.clear();
    for (std::uint32_t one = 0; one < run_.plan_.members; ++one) config.initial_cluster.push_back({member_name(one), {peer_url(one)}});
    config.election_timeout = std::chrono::milliseconds(500);
    options.tuning.log_segment_bytes = 256U << 10U;

    std::unique_ptr<lockstep::Service> service = make_bulk_service(run_.prepare(node, member_, options));
    std::unique_ptr<node::Application> application = ::service::make_application(world_, std::move(service), std::move(options));
    machine_ = static_cast<const ::service::Machine*>(&application->machine());
    return application;
  }

  void on_event(const io::Event& event) override {
    if (std::holds_alternative<io::Installed>(event) || std::holds_alternative<io::Applied>(event)) run_.on_applied(member_, *machine_);
  }
  void reached(base::Mark mark) override {
    own_.observer.reached(mark);
    run_.on_reached(member_, mark);
  }
  void log(io::Level level, std::string_view message, std::span<const io::LogField> fields) override {
    own_.observer.log(level, message, fields);
  }

  void on_ready() override {
    guest_ = run_.start_guest(world_, *machine_);
    host_.on_ready();
  }
  void on_failed(const base::Error& error) override { host_.on_failed(error); }

  BulkRun& run_;
  const std::uint32_t member_;
  MemberHost& host_;
  const io::World own_;
  const io::World world_;
  const ::service::Machine* machine_ = nullptr;  // the server's
  node::Server server_;
  std::unique_ptr<io::sim::Program> guest_;
};

void BulkRun::fail(const std::string& message) { findings_.safety(LimitOracle::kName, message); }

// That leaves what waking calls and freeing rows cost.
base::Duration BulkRun::bulk_work_in(const io::Budget& turn) const {
  using enum io::Work;
  constexpr std::uint64_t kBulkRowsMin = 100;
  if (turn.count(row_added) + turn.count(operation) < kBulkRowsMin) return {};
  base::Duration spent{};
  for (const io::Work kind : {row_read, row_added, row_kept, operation, kilobyte, page_fetched})
    spent += base::Duration(static_cast<std::int64_t>(turn.count(kind)) * price_of(kind));
  return spent;
}

void BulkRun::upgrade() {
  is_upgraded_ = true;
  for (std::uint32_t member = 0; member < plan_.members; ++member) machines_->restart(member);
}

std::unique_ptr<io::sim::Program> BulkRun::start_member(io::sim::Node& node, std::uint32_t member, MemberHost& host) {
  return std::make_unique<Member>(node, member, *this, host);
}

std::unique_ptr<io::sim::Program> BulkRun::start_inspection(io::sim::Node& /*node*/, std::uint32_t /*member*/, MemberHost& host,
                                                            Findings& /*findings*/) {
  host.on_ready();
  return std::make_unique<io::sim::Program>();
}

// A dead row that returns after a restart or in a snapshot changes no hash.
void BulkRun::on_applied(std::uint32_t member, const ::service::Machine& machine) {
  if (!machine.tables().dead_rows().is_empty()) counts_["runs_with_dead_rows"] = 1;
  const std::pair state(machine.tables().row_count(), machine.state_hash());
  const auto& first = states_.try_emplace(machine.applied(), state).first->second;
  if (machine.applied() == states_.rbegin()->first) has_tasks_ = machine.tables().size(*machine.tables().find("tasks")) > 0;
  if (first == state) return;
  fail("member " + member_name(member) + " has " + std::to_string(state.first) + " rows after entry " + base::to_text(machine.applied()) +
       (first.first == state.first ? ", but another hash than before" : ", but there were " + std::to_string(first.first)));
}

}  // namespace sim::service
