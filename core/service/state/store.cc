#include "core/service/state/store.h"

#include <utility>

namespace service::inline lockstep_internal {

void Store::on_row(const sqlite::RowView& row) {
  if (row.bucket == sqlite::Bucket::members || row.bucket == sqlite::Bucket::alarm) return node::Store::on_row(row);
  if (row.bucket == sqlite::Bucket::key && tables_.load(row)) return;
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
  return node::Store::adopt();
}

void Store::write_header() {
  header_.next_row = tables_.next_row();
  header_.has_kept_work = tables_.size(schema_.parked()) > 0 || tables_.size(schema_.failed()) > 0;
  sqlite::Row row{Header::kBucket, Header::kRow, 0, 0, encode(header_)};
  const std::optional<base::Hash128> replaced = std::exchange(header_hash_, hash(row));
  backend().put(std::move(row), replaced ? &*replaced : nullptr);
  tables_.delete_obsolete_rows();
}

}  // namespace service
