// core/etcd/import/import_announcer.cc: a background task that sends a member's finished import to the peers that it has never seen run.
//
// Such a peer may still be importing, and may be unable to dial this member. The task ends once the member has seen all its peers, and
// at once if the member did not import etcd's data. Like ImportRecord, it looks up a few names on the loop.
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "core/etcd/import/import_record.h"
#include "core/etcd/peer_paths.h"
#include "core/etcd/request/service_context.h"
#include "core/node/forwarding/peer_round.h"
#include "core/node/request/background_task.h"
#include "core/peer/seen_peers.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr base::Duration kAnnouncementInterval = std::chrono::seconds(1);

class ImportAnnouncer final : public node::BackgroundTask {
 public:
  explicit ImportAnnouncer(ServiceContext& context) : world_(context.world), replica_(context.replica) {}
  ImportAnnouncer(const ImportAnnouncer&) = delete;
  ImportAnnouncer& operator=(const ImportAnnouncer&) = delete;

  void start() override { on_timer(); }
  void stop() override {
    timer_.disarm();
    round_.stop();
  }

 private:
  void on_timer() {
    const base::MemberId self = replica_.identity().member;
    node::PeerAddresses peers = node::peers_of(replica_.configuration(), self);
    if (peers.empty()) return;
    base::Result<lockstep::etcd_files::ImportReport> report = read_record(world_.disk);
    if (!report) return repeat_later();
    if (!report->is_finished()) return;
    // The report confirms to each recipient that this member has never seen it run, so that is looked up each time.
    node::PeerAddresses unseen;
    for (auto& [id, addresses] : peers) {
      const base::Result<bool> has_seen = world_.disk.exists(peer::SeenPeers::path_of(id));
      if (!has_seen) return repeat_later();
      if (!*has_seen) unseen[id] = std::move(addresses);
    }
    if (unseen.empty()) return round_.follow({});
    report->mutable_own()->set_member_id(self.value());
    round_.follow(std::move(unseen));
    round_.ask(kPeerImportPath, report->SerializeAsString(), kAnnouncementInterval);
  }

  void on_round_over(const std::vector<node::PeerResponse>& /*responses*/) { repeat_later(); }
  void repeat_later() { world_.clock.arm(timer_, world_.clock.now() + kAnnouncementInterval); }

  const io::World& world_;
  replica::Replica& replica_;
  node::PeerRound round_{world_, io::call_to<&ImportAnnouncer::on_round_over>(this)};
  io::Timer timer_{[this] { on_timer(); }};
};

}  // namespace

std::unique_ptr<node::BackgroundTask> make_import_announcer(ServiceContext& context) { return std::make_unique<ImportAnnouncer>(context); }

}  // namespace etcd
