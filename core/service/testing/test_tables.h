// core/service/testing/test_tables.h: two tables in a simulated store, without a member around them.
#pragma once

#include <doctest/doctest.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/service/batch_limits.h"
#include "core/service/state/tables.h"
#include "storage/sqlite/test_member.h"

namespace service::testing {

class StoreOfTables {
 public:
  // A batch ends after so many rows, or deletions.
  explicit StoreOfTables(std::uint64_t batch_rows, sqlite::BackendOptions options = {}) : member_(sim_, std::move(options)) {
    member_.options().batch_rows = batch_rows;
    REQUIRE(member_.open());
    member_.backend().use_packs();
    REQUIRE(reload());
  }

  Tables& tables() { return *tables_; }
  void write_batches() { sim_.run_for(std::chrono::milliseconds(50)); }

  void put_in_entry(const std::string& key, const std::string& value, TableId table = 0, bool caches = false) {
    const RowParts parts{tables_->name(table), key, value};
    tables_->put(table, parts, encode_row(parts), caches);
  }
  void commit() {
    tables_->delete_obsolete_rows();
    member_.backend().finish_entry({base::Term(1), member_.backend().applied().next()});
  }
  void put(const std::string& key, const std::string& value = "", TableId table = 0) {
    put_in_entry(key, value, table);
    commit();
  }

  std::map<std::string, std::size_t> row_counts() {
    std::map<std::string, std::size_t> counts;
    for_each_row([&](const sqlite::RowView& row) { ++counts[std::string(decode_row(row.value)->key)]; });
    return counts;
  }

  // As at a restart.
  bool reload() {
    const std::uint64_t next_row = tables_ ? tables_->next_row() : 1;
    tables_.emplace(member_.backend(), std::vector<std::string>{"table", "index"}, member_.options(), Limits().small_row_bytes_max);
    tables_->set_next_row(next_row);
    for_each_row([&](const sqlite::RowView& row) { REQUIRE(tables_->load(row)); });
    return tables_->finish_loading();
  }

 private:
  template <typename Visit>
  void for_each_row(const Visit& visit) {
    const auto row_from = [this](std::uint64_t id) { return member_.backend().read_at_or_after(sqlite::Bucket::key, id).value(); };
    for (std::optional<sqlite::RowView> row = row_from(0); row; row = row_from(row->id + 1)) visit(*row);
  }

  io::sim::Simulation sim_{1};
  sqlite::testing::TestMember member_;
  std::optional<Tables> tables_;
};

}  // namespace service::testing
