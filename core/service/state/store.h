// core/service/state/store.h: one generation of a service's store: its header and its tables.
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
#include "core/service/state/tables.h"

namespace service::inline lockstep_internal {

// Whether a build's oldest_version() excludes a state. The versions through which a new cluster passes do not count.
bool is_too_old(std::uint64_t version, const StoredSchema* stored, const StoredSchema& declared);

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
  const StoredSchema* stored_schema() const { return stored_ ? &*stored_ : nullptr; }
  const RowCheck& row_check() const { return row_check_; }
  // Call it when the row of the schema or the version changes.
  void use_schema(std::optional<StoredSchema> stored);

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
  std::optional<StoredSchema> stored_;
  RowCheck row_check_;
  Header header_;
  std::optional<base::Hash128> header_hash_;  // the hash of the row, if there is one
  Tables tables_;
  KeyIndex key_index_;
  bool has_foreign_rows_ = false;
};

}  // namespace service
