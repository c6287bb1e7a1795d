#include "core/etcd/maintenance/compaction_check.h"

#include <algorithm>
#include <memory>
#include <string>

#include "core/api/maintenance.pb.h"
#include "core/etcd/maintenance/hash_comparison.h"
#include "core/etcd/peer_paths.h"

namespace etcd::inline lockstep_internal {

std::unique_ptr<node::BackgroundTask> make_compaction_check(ServiceContext& context) { return std::make_unique<CompactionCheck>(context); }

CompactionCheck::CompactionCheck(ServiceContext& context)
    : node::LeaderCheck(context, context.config.compact_hash_check ? context.config.compact_hash_check_time : base::Duration(0)),
      context_(context) {}

void CompactionCheck::begin_check() {
  to_check_ = context_.machine.compaction_hashes();
  while (!to_check_.empty() && to_check_.front().revision <= checked_) to_check_.pop_front();
  asked_count_ = 0;
  request_next_hash();
}

void CompactionCheck::request_next_hash() {
  if (to_check_.empty() || group_size() == 1) {
    context_.world.observer.log(io::Level::info, "finished compaction hash check", {{"number-of-hashes-checked", asked_count_}});
    return over();
  }
  ++asked_count_;
  etcdserverpb::HashKVRequest request;
  request.set_revision(to_check_.back().revision);
  send_to_members(kPeerHashPath, request.SerializeAsString());
}

void CompactionCheck::on_answers(const std::vector<node::PeerResponse>& answers) {
  const mvcc::KvHash own = to_check_.back();
  to_check_.pop_back();
  const std::vector<PeerHash> others = read_hashes(answers);
  const HashVerdict verdict = judge_compaction(context_.replica.identity().member, own, others, group_size());
  if (!verdict.members.empty()) {
    context_.world.observer.log(io::Level::error, "members have different hashes of a compaction",
                                {{"revision", own.revision}, {"hashes", std::string_view(verdict.why)}});
    for (const base::MemberId member : verdict.members) alarm_.raise(member);
    to_check_.clear();
  } else if (comparable_count(own, others) + 1 == group_size()) {
    checked_ = std::max(checked_, own.revision);
    to_check_.clear();
  }
  request_next_hash();
}

}  // namespace etcd
