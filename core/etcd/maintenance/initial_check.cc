#include "core/etcd/maintenance/initial_check.h"

#include <string>

#include "core/api/maintenance.pb.h"
#include "core/etcd/maintenance/hash_comparison.h"
#include "core/etcd/peer_paths.h"
#include "core/node/group.h"

namespace etcd::inline lockstep_internal {

InitialCheck::InitialCheck(ServiceContext& context, OnInitiallyChecked on_checked)
    : context_(context),
      on_checked_(on_checked),
      slices_(context.loop),
      run_(context, slices_, io::call_to<&InitialCheck::on_hash>(this)),
      round_(context.world, io::call_to<&InitialCheck::on_round_over>(this)) {
  round_.follow(node::peers_of(context.replica.configuration(), context.replica.identity().member));
}

void InitialCheck::start() {
  context_.world.observer.log(io::Level::info, "starting initial corruption check");
  run_.start(0);
}

void InitialCheck::on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash) {
  // A snapshot has replaced the store, so hash the new one.
  if (!hash && hash.error() == kStoreReplaced) return run_.start(0);
  if (!hash) return;  // the member stops
  own_ = *hash;
  etcdserverpb::HashKVRequest request;
  request.set_revision(own_->revision);
  round_.ask(kPeerHashPath, request.SerializeAsString(), context_.config.request_timeout());
}

void InitialCheck::on_round_over(const std::vector<node::PeerResponse>& answers) {
  const std::string self = to_text(context_.replica.identity().member);
  bool differs = false;
  for (const PeerHash& other : read_hashes(answers)) {
    if (other.compact_revision != compact_revision_of(*own_) || other.hash == own_->hash) continue;
    differs = true;
    const std::string who = to_text(other.member);
    context_.world.observer.log(io::Level::error, "another member has a different hash of the keys",
                                {{"local-member-id", std::string_view(self)},
                                 {"remote-peer-id", std::string_view(who)},
                                 {"revision", own_->revision},
                                 {"local-member-hash", std::int64_t{own_->hash}},
                                 {"remote-peer-hash", std::int64_t{other.hash}}});
  }
  if (!differs) {
    context_.world.observer.log(io::Level::info, "initial corruption checking passed; no corruption");
    return on_checked_({});
  }
  const std::string text = self + " found data inconsistency with peers";
  context_.world.observer.log(io::Level::error, "checkInitialHashKV failed", {{"error", std::string_view(text)}});
  on_checked_(base::fail(base::Code::invalid, text));
}

}  // namespace etcd
