// core/service/testing/test_features.h: the service of features.proto. Version 2 adds two indexes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/service/features.pb.h"
#include "lockstep/service.h"

namespace service::testing {

class Features : public lockstep::Service {
 public:
  using Row = features::Row;
  using Sends = lockstep::Outbox<Row, std::string>;

  static lockstep::Result<std::string> echo(const Row& row, const lockstep::Delivery& /*delivery*/) { return "sent " + row.value(); }

  explicit Features(std::uint32_t version = 2, const Sends::Function& deliver = echo, lockstep::OutboxOptions options = {})
      : Service("features.Rows", version), sends(this, "sends", deliver, &Features::on_sent, options) {
    method("Put", &Features::put);
    method("Erase", &Features::erase);
    method("Take", &Features::take);
    method("Send", &Features::send);
    method("Purge", &Features::purge);
    method("Load", &Features::load);
    method("Get", &Features::get).allow_stale();
    method("Await", &Features::await).allow_stale();
    method("Watch", &Features::await);
    method("List", &Features::list);
    method("Feed", &Features::feed);
    on_version(1, &Features::note_version);
    if (version < 2) return;
    method("Owned", &Features::owned).since(2).position_field("key");
    method("Report", &Features::report).since(2).long_read().allow_stale();
    method("Export", &Features::export_next).since(2).long_read().position_field("key");
    on_version(2, &Features::note_version);
    by_owner_.emplace(this, "by_owner", rows, &Row::owner, lockstep::since(2));
    const auto name_of = [](const Row& row) { return row.name().empty() ? std::nullopt : std::optional<std::string>(row.name()); };
    by_name_.emplace(this, "by_name", rows, name_of, lockstep::since(2));
  }

  using Service::authenticate_with;
  using Service::drop;
  using Service::idempotency_keys;
  using Service::oldest_version;
  using Service::on_version;
  using Service::reads_may_throw;

  // Appends the version to the row `versions`.
  void note_version(lockstep::Write& at) { append_to("versions", std::to_string(at.version)); }

  lockstep::Table<std::string, Row> rows{this, "rows"};
  Sends sends;

 private:
  using Purge = std::pair<std::string, std::uint32_t>;  // the prefix, and the rows of a step

  void append_to(const std::string& key, const std::string& text) {
    Row row = rows.get(key).value_or(Row());
    row.set_key(key);
    row.set_value(row.value() + text);
    rows.put(key, row);
  }

  // It fails after its changes if the value is `fail`.
  lockstep::Result<Row> put(lockstep::Write& at, const Row& request) {
    rows.put(request.key(), request);
    if (!request.owner().empty()) puts_.put(at.index, request);
    at.log(lockstep::LogLevel::debug, "put a row", {{"key", request.key()}, {"caller", at.caller}});
    put_count_.add(1, request.owner());
    value_bytes_.observe(request.value().size());
    if (request.value() == "fail") return lockstep::Error{lockstep::Code::aborted, "failed"};
    Row response;
    response.set_owner(std::string(at.caller));
    return response;
  }

  Row erase(lockstep::Write& /*at*/, const Row& request) {
    rows.erase(request.key());
    Row left;
    left.set_count(static_cast<std::uint32_t>(rows.size()));
    return left;
  }

  lockstep::OrWait<Row> take(lockstep::Write& at, const Row& request) {
    const auto first = rows.with_prefix(request.key()).first();
    if (!first) return at.wait();
    rows.erase(first->first);
    return first->second;
  }

  Row send(lockstep::Write& /*at*/, const Row& request) {
    Row response;
    response.set_key(sends.add(request));
    return response;
  }

  // It appends, so that a second run would show. It also reads an index, which may be filling.
  void on_sent(lockstep::Write& at, const Row& request, const std::string& response) {
    const bool has_owner = at.version >= 2 && !request.owner().empty() && by_owner_->contains(request.owner());
    append_to(request.key(), response + (has_owner ? "!" : ""));
  }

  Row purge(lockstep::Write& /*at*/, const Row& request) {
    purges_.start({request.key(), request.count()});
    return {};
  }

  // Nothing is erased while a row has the owner `keeper`.
  lockstep::Step purge_some(lockstep::Write& at, const Purge& task) {
    if (at.version >= 2 && by_owner_->contains("keeper")) return lockstep::Step::done;
    std::uint32_t count = 0;
    for (const auto& [key, row] : rows.with_prefix(task.first)) {
      rows.erase(key);
      if (++count >= task.second) return lockstep::Step::again;
    }
    return lockstep::Step::done;
  }

  Row load(lockstep::Write& /*at*/, const Row& request) {
    Row row = request;
    for (std::uint32_t i = 0; i < request.count(); ++i) {
      row.set_key(request.key() + std::to_string(i));
      row.set_owner(request.owner() + std::to_string(i % 1000));
      rows.put(row.key(), row);
    }
    return {};
  }

  lockstep::Result<Row> get(const Row& request) const {
    const std::optional<Row> row = rows.get(request.key());
    if (!row) return lockstep::Error{lockstep::Code::not_found, "no such row"};
    return *row;
  }

  lockstep::OrWait<Row> await(const lockstep::Read& at, const Row& request) const {
    const std::optional<Row> row = rows.get(request.key());
    if (!row) return at.wait();
    if (row->value() == "secret") return lockstep::Error{lockstep::Code::permission_denied, "it is secret"};
    return *row;
  }

  Row list(const Row& request) const {
    Row keys;
    for (const auto& [key, row] : rows.with_prefix(request.key()).reversed()) {
      keys.set_value(key + " " + keys.value());
      keys.set_count(keys.count() + 1);
      if (keys.count() == request.count()) break;
    }
    return keys;
  }

  lockstep::Next<Row> feed(const lockstep::Read& at, Row& request) const {
    const auto next = puts_.from(request.position() + 1).first();
    if (!next) return at.wait();
    request.set_position(next->first);
    if (!request.owner().empty() && next->second.owner() != request.owner()) return lockstep::Skip();
    return next->second;
  }

  lockstep::Next<Row> owned(const lockstep::Read& /*at*/, Row& request) const {
    const auto next = by_owner_->find(request.owner(), request.key() + '\0').first();
    if (!next) return lockstep::End();
    request.set_key(next->first);
    return next->second;
  }

  Row report(const Row& request) const {
    Row all;
    const auto add = [&all](const auto& scan) {
      for (const auto& [key, row] : scan) {
        all.mutable_value()->append(key + "=" + row.value() + " ");
        all.set_count(all.count() + 1);
      }
    };
    request.owner().empty() ? add(rows.with_prefix(request.key())) : add(by_owner_->find(request.owner()));
    return all;
  }

  lockstep::Next<Row> export_next(const lockstep::Read& /*at*/, Row& request) const {
    const auto next = rows.from(request.key() + '\0').first();
    if (!next) return lockstep::End();
    request.set_key(next->first);
    if (next->second.value() == "secret") return lockstep::Skip();
    return next->second;
  }

  lockstep::Table<std::uint64_t, Row> puts_{this, "puts"};
  std::optional<lockstep::Index<std::string, Row, std::string>> by_owner_;
  std::optional<lockstep::UniqueIndex<std::string, Row, std::string>> by_name_;
  lockstep::Tasks<Purge> purges_{this, "purges", &Features::purge_some};
  lockstep::Counter<1> put_count_{this, "features_puts_total", "Puts by owner.", "owner"};
  lockstep::Histogram<> value_bytes_{this, "features_value_bytes", "Sizes of values.", {1, 10}};
};

}  // namespace service::testing
