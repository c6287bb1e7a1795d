#include "sim/etcd/import/import_oracle.h"

#include <map>
#include <utility>

#include "sim/exemptions.h"

namespace sim::etcd::inline lockstep_internal {

void ImportOracle::report(std::uint32_t member, const std::string& what) {
  findings_.safety(kName, "member " + member_name(member) + " " + what, Subject{{}, member_name(member), {}});
}

void ImportOracle::on_range(std::uint32_t member, const etcdserverpb::RangeResponse& response, bool is_linearizable) {
  const etcdserverpb::ResponseHeader& header = response.header();
  if (header.cluster_id() != kStoppedCluster.value() || header.member_id() != stopped_member_id(member).value())
    report(member, "has another cluster ID or member ID than in etcd");
  if (header.raft_term() < etcd_.term) report(member, "reports a lower term than etcd did");
  std::string old_keys;
  std::set<std::string> new_keys;
  for (const mvccpb::KeyValue& one : response.kvs()) {
    if (one.key().starts_with(kNewKeyPrefix)) new_keys.insert(one.key());
    else old_keys += key_text(one.key(), one.value(), one.mod_revision());
  }
  const std::string state = state_text(header.revision() - static_cast<std::int64_t>(new_keys.size()), old_keys);
  if (!etcd_.valid_states.contains(state))
    report(member, "serves a state that lacks a write that etcd acknowledged, or that etcd never had (" + state + ")");
  if (!imported_) imported_ = state;
  if (state != *imported_) report(member, "serves another imported state than the cluster did before (" + state + "; " + *imported_ + ")");
  for (const std::string& key : acknowledged_) {
    if (is_linearizable && !new_keys.contains(key))
      return report(member, "has lost a write that was acknowledged after the import (" + key + ")");
  }
}

void ImportOracle::on_rejected(std::uint32_t member) {
  if (!etcd_.diverged || etcd_.diverged->member != member) report(member, "has a sound etcd database, which the import has rejected");
}

bool ImportOracle::on_refused(std::uint32_t member, const std::string& error) {
  const std::optional<DivergedMember>& diverged = etcd_.diverged;
  // Damage that the import itself notices ends one attempt. The next may do without the damaged file.
  const bool has_met_damage =
      has_damaged_file_ || (diverged && diverged->kind == EtcdDivergence::changes_later && diverged->member == member);
  if (has_met_damage && !std::exchange(has_retried_, true) && findings_.exempt(Exemption::import_retried)) return true;
  if (!has_damaged_file_ && (!diverged || diverged->is_outvoted)) {
    report(member, "refuses to run, although a majority of the voters has sound files: " + error);
    return false;
  }
  findings_.exempt(Exemption::import_refused);
  findings_.excuse_progress();
  if (refusal_.empty()) refusal_ = "member " + member_name(member) + " refuses to run: " + error;
  return false;
}

void ImportOracle::report_refusal() {
  if (!refusal_.empty()) findings_.report(VerdictKind::refused, kName, refusal_);
}

void ImportOracle::on_files(std::uint32_t member, const std::vector<io::sim::FileStanding>& files, bool may_have_changed) {
  std::map<std::string, std::uint64_t> sizes;
  for (const io::sim::FileStanding& file : files) {
    if (file.is_there) sizes[file.path] = file.size;
  }
  const StoppedEtcd::Files& original = etcd_.files[member];
  bool is_in_place = true;
  for (const auto& [path, bytes] : original) {
    const auto is_at = [&sizes, size = bytes.size()](const std::string& place) { return sizes.contains(place) && sizes[place] == size; };
    if (is_at(path)) continue;
    is_in_place = false;
    const bool is_kept =
        is_at("unfinished-import/" + path) || is_at("before-import/" + path) || is_at("wal/.before-import" + path.substr(3));
    if (!is_kept) report(member, "has lost a file of etcd (" + path + ")");
  }
  if (!is_in_place && !sizes.contains("member") && !sizes.contains("proxy"))
    report(member, "has moved etcd's files, but nothing keeps etcd from starting without them");
  if (!may_have_changed && (!is_in_place || sizes.size() != original.size()))
    report(member, "has changed its data directory while another voter still ran etcd");
}

}  // namespace sim::etcd
