#include "core/node/lineage/voter_poll.h"

#include <chrono>

#include "core/base/assert.h"
#include "core/base/codec.h"
#include "core/base/format.h"
#include "core/node/forwarding/paths.h"

namespace node::inline lockstep_internal {

namespace {

constexpr base::Duration kVoterPollTimeout = std::chrono::seconds(1);

// The lineage in a response, or 0 if there is none or if another member has responded at that address.
std::uint64_t reported_lineage(const PeerResponse& response, base::ClusterId cluster) {
  if (!response.answer) return 0;
  base::ByteReader reader(*response.answer);
  const base::ClusterId its_cluster(reader.u64());
  const base::MemberId its_member(reader.u64());
  const std::uint64_t lineage = reader.u64();
  return reader.ok() && its_cluster == cluster && its_member == response.member ? lineage : 0;
}

}  // namespace

std::string encode_lineage_report(const wal::Identity& identity, std::uint64_t lineage) {
  std::string bytes;
  base::ByteWriter writer(bytes);
  for (const std::uint64_t number : {identity.cluster.value(), identity.member.value(), lineage}) writer.u64(number);
  return bytes;
}

void VoterPoll::ask(std::uint64_t own_lineage) {
  ASSERT(own_lineage != 0);
  if (asked_for_ != 0) return;
  asked_for_ = own_lineage;
  round_.follow(peers_of(replica_.configuration(), replica_.identity().member));
  round_.ask(kPeerLineagePath, {}, kVoterPollTimeout);
}

void VoterPoll::on_round_over(const std::vector<PeerResponse>& responses) {
  const std::uint64_t own_lineage = std::exchange(asked_for_, 0);
  const raft::Configuration& configuration = replica_.configuration();
  std::size_t foreign_count = 0;
  for (const PeerResponse& response : responses) {
    const std::uint64_t lineage = reported_lineage(response, replica_.identity().cluster);
    if (lineage != 0 && lineage != own_lineage && configuration.is_voter(response.member)) ++foreign_count;
  }
  if (2 * foreign_count <= configuration.voter_count()) return;
  on_outvoted_(
      {base::Code::invalid,
       base::format("lineage mismatch: {} of {} voters belong to another history with the same IDs. The cluster was restored or founded "
                    "again without this member. Remove this member from the cluster, move its data directory away and add it "
                    "again; that directory may have the only copy of some writes",
                    foreign_count, configuration.voter_count())});
}

}  // namespace node
