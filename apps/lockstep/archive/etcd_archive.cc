// Defines etcd_archive() (commands.h).
#include <string>

#include "apps/lockstep/archive/commands.h"
#include "core/api/auth.pb.h"
#include "core/api/kv.pb.h"
#include "core/api/lease.pb.h"
#include "core/api/standby.pb.h"
#include "core/base/log_text.h"
#include "core/base/text.h"
#include "core/etcd/backup/backup_writer.h"
#include "core/etcd/command.h"
#include "core/etcd/server/server.h"
#include "core/etcd/state/state_machine.h"
#include "core/node/parse.h"

namespace lockstep {

namespace {

using archive::Request;
using etcd::CommandKind;

std::string in_quotes(std::string_view bytes) { return "\"" + base::escaped_utf8(bytes) + "\""; }
std::string lease_text(std::int64_t id) { return "lease " + base::hex(static_cast<std::uint64_t>(id)); }

void add_put(const etcdserverpb::PutRequest& put, bool with_values, Request& request) {
  request.text +=
      "put " + in_quotes(put.key()) + " " + (with_values ? in_quotes(put.value()) : "(" + std::to_string(put.value().size()) + " bytes)");
  if (put.lease() != 0) request.text += " with " + lease_text(put.lease());
  request.key_ranges.emplace_back(put.key(), put.key() + '\0');
}

void add_deletion(const etcdserverpb::DeleteRangeRequest& deletion, Request& request) {
  const std::string& end = deletion.range_end();
  const bool has_no_limit = end == std::string(1, '\0');
  request.text += "delete " + in_quotes(deletion.key()) +
                  (end.empty()    ? ""
                   : has_no_limit ? " and all later keys"
                                  : " to " + in_quotes(end));
  request.key_ranges.emplace_back(deletion.key(), end.empty() ? deletion.key() + '\0' : has_no_limit ? "" : end);
}

// The parser limits the depth.
void add_txn(const etcdserverpb::TxnRequest& txn, bool with_values, Request& request) {  // NOLINT(misc-no-recursion)
  for (const auto* const branch : {&txn.success(), &txn.failure()}) {
    std::string_view word = txn.compare().empty() ? "" : branch == &txn.success() ? "if so: " : "otherwise: ";
    for (const etcdserverpb::RequestOp& operation : *branch) {
      if (operation.has_request_range()) continue;
      if (!request.text.empty() && !request.text.ends_with('(')) request.text += word.empty() ? ", " : "; ";
      request.text += std::exchange(word, "");
      if (operation.has_request_put()) add_put(operation.request_put(), with_values, request);
      if (operation.has_request_delete_range()) add_deletion(operation.request_delete_range(), request);
      if (!operation.has_request_txn()) continue;
      request.text += "(";
      add_txn(operation.request_txn(), with_values, request);
      request.text += ")";
    }
  }
}

// Each of these requests has the user's or the role's name in its first field. The other fields may be password hashes.
std::string subject_text(std::string_view message) {
  etcdserverpb::AuthUserGetRequest first_field;
  return node::parse(first_field, message) ? in_quotes(first_field.name()) : "";
}

// A standby gets the rows that its source has written, and not the requests.
std::optional<Request> describe_standby_step(std::string_view message, bool with_values) {
  Request request{std::string(etcd::name_of(CommandKind::standby_step)), {}};
  const auto begin_item = [&request](const std::string& text) { request.text += (request.text.empty() ? "" : ", ") + text; };
  standby::Step step;
  if (!node::parse(step, message)) return request;

  for (const standby::Row& row : step.rows()) {
    mvccpb::KeyValue record;
    if (!node::parse(record, row.record())) continue;
    begin_item("revision " + std::to_string(row.main()) + " ");
    if (record.version() == 0) {
      etcdserverpb::DeleteRangeRequest deletion;
      deletion.set_key(record.key());
      add_deletion(deletion, request);
      continue;
    }
    etcdserverpb::PutRequest put;
    put.set_key(record.key());
    put.set_value(record.value());
    put.set_lease(record.lease());
    add_put(put, with_values, request);
  }
  for (const standby::Lease& lease : step.leases()) begin_item((lease.ttl() == 0 ? "revoke " : "grant ") + lease_text(lease.id()));
  if (step.compact() != 0) begin_item("compact revision " + std::to_string(step.compact()));
  if (step.has_users()) begin_item("replace the users and roles");
  return request.text.empty() ? std::nullopt : std::optional(request);
}

std::optional<Request> describe_etcd_command(std::string_view bytes, bool with_values) {
  const std::optional<etcd::CommandView> command = etcd::decode_command(bytes);
  if (!command) return Request{"(unknown to this release)", {}};
  const CommandKind kind = command->kind;
  if (kind == CommandKind::standby_step) return describe_standby_step(command->message, with_values);
  if (!etcd::changes_data(kind) && kind != CommandKind::compact && kind != CommandKind::alarm) return std::nullopt;
  if (kind == CommandKind::lease_checkpoint || kind == CommandKind::login) return std::nullopt;
  Request request{std::string(etcd::name_of(kind)), {}};
  const std::string_view message = command->message;
  if (etcdserverpb::PutRequest put; kind == CommandKind::put && node::parse(put, message)) add_put(put, with_values, request);
  if (etcdserverpb::DeleteRangeRequest deletion; kind == CommandKind::delete_range && node::parse(deletion, message))
    add_deletion(deletion, request);
  if (etcdserverpb::TxnRequest txn; kind == CommandKind::txn && node::parse(txn, message)) add_txn(txn, with_values, request);
  if (etcdserverpb::CompactionRequest compaction; kind == CommandKind::compact && node::parse(compaction, message)) {
    request.text = "revision " + std::to_string(compaction.revision());
  }
  if (etcdserverpb::LeaseGrantRequest grant; kind == CommandKind::lease_grant && node::parse(grant, message)) {
    request.text = lease_text(grant.id()) + " for " + std::to_string(grant.ttl()) + " s";
  }
  if (etcdserverpb::LeaseRevokeRequest revoke; kind == CommandKind::lease_revoke && node::parse(revoke, message))
    request.text = lease_text(revoke.id());
  if (kind >= CommandKind::user_add && kind <= CommandKind::role_revoke_permission) request.text = subject_text(message);
  return request;
}

std::unique_ptr<node::Application> make_replaying_etcd(const io::World& world) {
  etcd::ServerConfig config;
  config.compaction_sleep_interval = std::chrono::nanoseconds(1);  // no client waits, and the removal must keep up with the replay
  return etcd::make_application(world, std::move(config));
}

std::unique_ptr<node::BackupSource> make_etcd_backup(node::Machine& machine, base::EntryId applied) {
  return std::make_unique<etcd::BackupWriter>(machine.backend(),
                                              etcd::BackupMoment{applied, static_cast<etcd::StateMachine&>(machine).cleared()});
}

std::optional<std::string> why_etcd_is_unfit(node::Machine& machine) {
  if (static_cast<etcd::StateMachine&>(machine).standby().state().phase() != standby::COPYING) return std::nullopt;
  return "the cluster is a standby that has not loaded its source's data yet; choose a later point, or restore the source's archive";
}

}  // namespace

const archive::Application& etcd_archive() {
  static const archive::Application application{
      "lockstep", "etcd", true, make_replaying_etcd, make_etcd_backup, describe_etcd_command, why_etcd_is_unfit};
  return application;
}

}  // namespace lockstep
