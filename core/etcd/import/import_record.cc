#include "core/etcd/import/import_record.h"

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/base/number.h"
#include "core/base/text.h"
#include "core/etcd/peer_paths.h"
#include "core/node/parse.h"
#include "core/peer/sealed.h"
#include "core/peer/seen_peers.h"

namespace etcd::inline lockstep_internal {

namespace {

constexpr std::string_view kRecordPrefix = "source";

// Leaves `report` unchanged unless `name` is a record_name().
void read_record_name(std::string_view name, lockstep::etcd_files::ImportReport& report) {
  if (!name.starts_with(kRecordPrefix)) return;
  name.remove_prefix(kRecordPrefix.size());
  std::array<std::uint64_t, 4> numbers{};
  for (std::uint64_t& number : numbers) {
    if (!name.starts_with('-')) return;
    name.remove_prefix(1);
    const std::optional<std::uint64_t> read = base::take_number<std::uint64_t>(name, 16);
    if (!read) return;
    number = *read;
  }
  report.set_cluster_id(numbers[0]);
  report.mutable_source()->set_member_id(numbers[1]);
  report.mutable_source()->set_last_term(numbers[2]);
  report.mutable_source()->set_last_index(numbers[3]);
  report.set_is_finished(true);
}

}  // namespace

std::string record_name(base::ClusterId cluster, const ImportSource& source) {
  std::string name(kRecordPrefix);
  for (const std::uint64_t number : {cluster.value(), source.member.value(), source.last.term.value(), source.last.index.value()})
    name += "-" + base::hex(number);
  return name;
}

base::Result<lockstep::etcd_files::ImportReport> read_record(io::Disk& disk) {
  const base::Result<std::vector<std::string>> names = disk.list(kBeforeImport);
  if (!names && names.error().code != base::Code::not_found) return base::fail(names.error());
  lockstep::etcd_files::ImportReport report;
  for (const std::string& name : names.value_or(std::vector<std::string>())) read_record_name(name, report);
  return report;
}

void ImportRecord::handle(rpc::UnaryCall& call, std::string_view request) {
  const std::optional<std::string_view> bytes = peer::unseal(request, kPeerImportPath);
  lockstep::etcd_files::ImportReport caller;
  if (!bytes || !node::parse(caller, *bytes)) return call.fail({rpc::StatusCode::unavailable, "the request was corrupted in transit"});
  base::Result<lockstep::etcd_files::ImportReport> report = read_record(disk_);
  if (!report) return call.fail({rpc::StatusCode::unavailable, report.error().detail});
  const base::Result<bool> has_seen = disk_.exists(peer::SeenPeers::path_of(base::MemberId(caller.own().member_id())));
  if (!has_seen) return call.fail({rpc::StatusCode::unavailable, has_seen.error().detail});
  report->set_has_seen_caller(*has_seen);
  call.respond(peer::seal(report->SerializeAsString(), kPeerImportPath));
}

}  // namespace etcd
