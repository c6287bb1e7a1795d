#include "core/etcd/maintenance/hash_check.h"

#include <memory>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/etcd/peer_paths.h"

namespace etcd::inline lockstep_internal {

std::unique_ptr<node::BackgroundTask> make_hash_check(ServiceContext& context) { return std::make_unique<HashCheck>(context); }

HashCheck::HashCheck(ServiceContext& context)
    : node::LeaderCheck(context, context.config.corrupt_check_time),
      context_(context),
      slices_(context.loop),
      run_(context, slices_, io::call_to<&HashCheck::on_hash>(this)),
      read_index_(context, *this) {}

void HashCheck::begin_check() {
  before_.reset();
  run_.start(0);
}

void HashCheck::break_off() {
  run_.stop();
  read_index_.stop_waiting();
}

void HashCheck::on_hash(const std::expected<mvcc::KvHash, ErrorId>& hash) {
  if (!hash) return over();
  if (!before_) {
    before_ = *hash;
    etcdserverpb::HashKVRequest request;
    request.set_revision(hash->revision);
    return send_to_members(kPeerHashPath, request.SerializeAsString());
  }
  over();
  const std::int64_t revision = to_signed(context_.machine.store().current());
  const HashVerdict verdict = judge_hashes(context_.replica.identity().member, *before_, *hash, revision, others_);
  for (const base::MemberId member : verdict.members) {
    const std::string who = to_text(member);
    context_.world.observer.log(
        io::Level::error, "found hash mismatch",
        {{"member-id", std::string_view(who)}, {"revision", before_->revision}, {"reason", std::string_view(verdict.why)}});
    alarm_.raise(member);
  }
  context_.world.observer.log(io::Level::info, "finished peer corruption check",
                              {{"number-of-peers-checked", static_cast<std::int64_t>(others_.size())}});
}

void HashCheck::on_answers(const std::vector<node::PeerResponse>& answers) {
  others_ = read_hashes(answers);
  read_index_.begin_waiting();
}

}  // namespace etcd
