// core/service/state/store.h: one generation of a service's store: its header and its tables.
#pragma once

#include <memory>
#include <optional>

#include "core/node/state/store.h"
#include "core/service/schema.h"
#include "core/service/state/header.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

class Store final : public node::Store {
 public:
  // All references outlive it.
  Store(const io::World& world, const sqlite::BackendOptions& options, io::WorkQueue& queue, const Schema& schema)
      : node::Store(world, options, queue), schema_(schema), tables_(backend(), schema.table_names(), options.batch_rows) {}

  Header& header() { return header_; }
  const Header& header() const { return header_; }
  Tables& tables() { return tables_; }
  const Tables& tables() const { return tables_; }
  // Call it at the end of each entry that changed either.
  void write_header();

  std::shared_ptr<void> retire() override { return std::make_shared<Tables>(std::move(tables_)); }

 private:
  void on_row(const sqlite::RowView& row) override;
  void on_last_row_seen() override;
  base::Status adopt() override;

  const Schema& schema_;
  Header header_;
  std::optional<base::Hash128> header_hash_;  // of the row, if there is one
  Tables tables_;
  bool has_foreign_rows_ = false;
};

}  // namespace service
