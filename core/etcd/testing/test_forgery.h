// core/etcd/testing/test_forgery.h: makes a member's store diverge from its log, as a bug or a bit flip in memory would.
#pragma once

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "io/sim/simulation.h"
#include "storage/mvcc/record.h"
#include "storage/mvcc/rows.h"
#include "storage/sqlite/backend.h"

namespace etcd::testing {

// Opens the store of a stopped member, marks the next log entry as applied without applying it, and closes the store. All checksums stay
// valid. If `key` is given, it is put in place of the entry's effect. Requires: the machine is up, and the store is behind the log, in
// generation 1.
class EntryPassedOver final : private sqlite::RowVisitor, private sqlite::BackendListener, private io::Completion {
 public:
  EntryPassedOver(io::sim::Simulation& sim, io::sim::Node& node, std::string_view key = {})
      : sim_(sim), backend_(node.world(), sqlite::BackendOptions()) {
    const base::LogIndex first(1);
    backend_.open({base::StoreGeneration(1), first}, first, *this, *this, *this);
    wait();
    if (!key.empty()) {
      const std::int64_t revision = last_revision_ + 1;
      mvcc::Record record{.key = key, .create_revision = revision, .mod_revision = revision, .version = 1, .value = "forged"};
      backend_.put(mvcc::make_row(mvcc::RowId(last_row_ + 1), mvcc::revision_from(revision), mvcc::SubRevision(), mvcc::RowKind::put,
                                  encode(record)),
                   nullptr);
    }
    backend_.finish_entry({backend_.applied_term(), backend_.applied().next()});
    backend_.want_durable();
    REQUIRE(sim_.run_until([&] { return backend_.durable_mark().applied == backend_.applied(); }, std::chrono::seconds(30)));
    backend_.close(*this);
    wait();
  }

 private:
  void wait() {
    REQUIRE(sim_.run_until([&] { return status_.has_value(); }, std::chrono::seconds(30)));
    REQUIRE_MESSAGE(status_->has_value(), (*status_ ? std::string() : status_->error().detail));
    status_.reset();
  }
  void on_row(const sqlite::RowView& row) override {
    if (row.bucket != sqlite::Bucket::key) return;
    last_row_ = row.id;
    last_revision_ = row.main;
  }
  void on_durable(const base::StoreMark&) override {}
  void on_room() override {}
  void on_failed(const base::Error& error) override { FAIL(error.detail); }
  void complete(base::Status status) override { status_ = std::move(status); }

  io::sim::Simulation& sim_;
  std::optional<base::Status> status_;
  std::uint64_t last_row_ = 0;
  std::int64_t last_revision_ = 1;
  sqlite::Backend backend_;
};

}  // namespace etcd::testing
