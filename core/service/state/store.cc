#include "core/service/state/store.h"

#include <tuple>
#include <utility>

#include "core/service/evolution/comparison.h"
#include "core/service/state/earlier/earlier_rules.h"

namespace service::inline lockstep_internal {

Store::Store(const io::World& world, const sqlite::BackendOptions& options, io::WorkQueue& queue, const Schema& schema,
             const Limits& limits, const StoredSchema* declared)
    : node::Store(world, options, queue),
      schema_(schema),
      declared_(declared),
      tables_(backend(), schema.table_names(), options, limits.small_row_bytes_max),
      key_index_(schema.definition().keys) {
  tables_.delete_at_once(schema.keys());  // on_row() indexes each of its rows
}

std::shared_ptr<void> Store::retire() {
  using Retired = std::tuple<Tables, KeyIndex, std::shared_ptr<void>>;
  return std::make_shared<Retired>(std::move(tables_), std::move(key_index_), backend().retire());
}

void Store::on_row(const sqlite::RowView& row) {
  if (row.bucket == sqlite::Bucket::members || row.bucket == sqlite::Bucket::alarm) return node::Store::on_row(row);
  if (row.bucket == sqlite::Bucket::key && tables_.load(row)) {
    const RowParts parts = *decode_row(row.value);
    if (parts.table == tables_.name(schema_.keys())) key_index_.on_stored(parts.key, parts.value, row.omitted_bytes);
    return;
  }
  std::optional<Header> header = row.bucket == Header::kBucket && row.id == Header::kRow ? decode_header(row.value) : std::nullopt;
  if (!header) {
    has_foreign_rows_ = true;
    return;
  }
  header_ = std::move(*header);
  header_hash_ = hash(row);
  tables_.set_next_row(header_.next_row);
}

void Store::on_last_row_seen() {
  if (!tables_.finish_loading()) has_foreign_rows_ = true;
}

base::Status Store::adopt() {
  constexpr std::string_view kWhere = "the data in this member's store";
  if (!members().cluster_version().empty()) return schema_.check_data(kWhere, "etcd", 0);
  if (has_foreign_rows_) return schema_.check_data(kWhere, "etcd or to a later release of Lockstep", 0);
  if (header_.version > 0) {
    if (base::Status ours = schema_.check_data(kWhere, header_.name, header_.version); !ours) return ours;
  }
  if (base::Status fits = load_schema(); !fits) return fits;
  return node::Store::adopt();
}

base::Status Store::load_schema() {
  const std::optional<std::string> text = tables_.seek(schema_.stored_schema(), {}, lockstep::detail::Seek::last);
  if (!text) return {};
  base::Result<StoredSchema> stored = parse_schema(*text);
  if (!stored) return base::fail(base::Code::invalid, "this build cannot read the stored schema: " + stored.error().detail);
  if (stored->version != header_.version) return {};
  use_schema(std::move(*stored));
  if (declared_ == nullptr) return {};
  // A member applies no command to a state that is too old, and a snapshot may replace it.
  return is_too_old(header_.version, stored_schema(), *declared_) ? base::Status() : check_fit(*stored_schema(), *declared_);
}

SchemaInUse Store::prepare_schema(std::optional<StoredSchema> stored) {
  if (!stored) return {};

  // An edit may put a row into a table that this build lacks, and must get the same verdict here.
  for (const auto& [name, table] : stored->tables) {
    if (!stored->is_dropped(name) && !table.is_migration()) tables_.find_or_add(name);
  }
  std::vector<std::string> names;
  names.reserve(tables_.table_count());
  for (TableId table = 0; table < tables_.table_count(); ++table) names.push_back(tables_.name(table));
  RowCheck row_check(*stored, names, schema_.definition().version > stored->version);
  return {std::move(stored), std::move(row_check)};
}

void Store::write_header() {
  header_.next_row = tables_.next_row();
  if (EarlierRules::at(members().level()) == nullptr) header_.level = node::to_number(members().level());
  header_.has_kept_work = tables_.size(schema_.parked()) > 0 || tables_.size(schema_.failed()) > 0;
  sqlite::Row row{Header::kBucket, Header::kRow, 0, 0, encode(header_)};
  const std::optional<base::Hash128> replaced = std::exchange(header_hash_, hash(row));
  backend().put(std::move(row), replaced ? &*replaced : nullptr);
  tables_.delete_obsolete_rows();
}

}  // namespace service
