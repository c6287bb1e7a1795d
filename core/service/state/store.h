// core/service/state/store.h: one generation of a service's store: its header, its tables, and the changes that are not applied.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "core/node/state/store.h"
#include "core/service/batch_limits.h"
#include "core/service/evolution/row_check.h"
#include "core/service/schema.h"
#include "core/service/state/header.h"
#include "core/service/state/idempotency_keys.h"
#include "core/service/state/pending_state.h"
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

class Store final : public node::Store {
 public:
  // All references outlive it. Without `declared`, it accepts any stored schema.
  Store(const io::World& world, const sqlite::BackendOptions& options, io::WorkQueue& queue, const Schema& schema, const Limits& limits,
        const StoredSchema* declared);

  Header& header() { return header_; }
  const Header& header() const { return header_; }
  Tables& tables() { return tables_; }
  const Tables& tables() const { return tables_; }
  KeyIndex& key_index() { return key_index_; }
  const KeyIndex& key_index() const { return key_index_; }
  // Returns null if the state has none, or if a release without schemas has raised the version since.
  const StoredSchema* stored_schema() const { return in_use_.stored ? &*in_use_.stored : nullptr; }
  const RowCheck& row_check() const { return in_use_.row_check; }
  const SchemaInUse& schema_in_use() const { return in_use_; }
  // Gives each of its tables an ID, and changes nothing else.
  SchemaInUse prepare_schema(std::optional<StoredSchema> stored);
  // Call it when the row of the schema or the version changes.
  void use_schema(std::optional<StoredSchema> stored) { in_use_ = prepare_schema(std::move(stored)); }

  PendingState& pending() { return pending_; }
  // For a read or a trial. It is empty between them.
  Draft& scratch() { return scratch_; }

  // Call it at the end of each entry that changed either.
  void write_header();

  std::shared_ptr<void> retire() override;

 private:
  void on_row(const sqlite::RowView& row) override;
  void on_last_row_seen() override;
  base::Status adopt() override;
  base::Status load_schema();

  const Schema& schema_;
  const StoredSchema* const declared_;
  SchemaInUse in_use_;
  Header header_;
  std::optional<base::Hash128> header_hash_;  // the hash of the row, if there is one
  Tables tables_;
  KeyIndex key_index_;
  PendingState pending_{tables_, schema_.keys()};
  Draft scratch_{tables_};
  bool has_foreign_rows_ = false;
};

}  // namespace service
