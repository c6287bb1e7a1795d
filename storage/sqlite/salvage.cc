#include "storage/sqlite/salvage.h"

#include <cstdint>
#include <string>
#include <vector>

#include "io/confirmed_read.h"
#include "storage/sqlite/directory.h"
#include "storage/sqlite/schema.h"
#include "storage/sqlite/value_reader.h"
#include "storage/sqlite/vfs.h"
#include "storage/sqlite/writer.h"

namespace sqlite::inline lockstep_internal {

namespace {

// Tries every bit, which takes some tens of milliseconds. With a checksum of 64 bits, a wrong match has a chance of 2^-48.
bool correct_one_bit(Page page, PageNumber number, base::StoreGeneration generation) {
  for (std::byte& byte : page) {
    for (unsigned bit = 0; bit < 8; ++bit) {
      const auto mask = static_cast<std::byte>(1U << bit);
      byte ^= mask;
      if (is_sealed(page, number, generation)) return true;
      byte ^= mask;
    }
  }
  return false;
}

// A page that stays wrong is no error here: it may be free, or have a good copy in `-wal`.
base::Status correct_pages(Store& store) {
  constexpr int kFailuresMax = 200;  // a file with more is not worth the time
  const auto file = store.disk().open_page_file(store.path(kDatabaseFile), io::Open::existing);
  if (!file) return file.error().code == base::Code::not_found ? base::Status() : base::fail(file.error());
  std::vector<std::byte> page(kPageBytes);
  int failures = 0;
  for (PageNumber number; failures < kFailuresMax; ++number.value) {
    const std::uint64_t offset = (number.value - 1) * kPageBytes;
    const base::Result<std::size_t> count = io::read_confirmed(**file, offset, page);
    if (!count) return base::fail(count.error());
    if (*count < kPageBytes) break;
    if (is_sealed(Page(page), number, store.generation())) continue;
    if (!correct_one_bit(Page(page), number, store.generation())) {
      ++failures;
      continue;
    }
    if (base::Status written = (*file)->write(offset, page); !written) return written;
  }
  return {};
}

// Returns the rows that replace the damaged ones, and updates the sum of all rows.
base::Result<std::vector<Row>> find_replacements(Store& store, Connection& connection, std::string_view placeholder, base::Hash128& sum) {
  base::Result<Statement> select = connection.prepare(select_all_sql(Bucket::key));
  if (!select) return base::fail(select.error());
  ValueReader values(store, ReadsIn::job);
  std::vector<Row> replacements;
  for (;;) {
    const base::Result<bool> found = select->step();
    if (!found) return base::fail(found.error());
    if (!*found) return replacements;
    if (!has_reference(Bucket::key, *select)) continue;
    const RowView stored = row_view(Bucket::key, *select);
    const base::Result<BulkReference> reference = parse_reference(stored);
    if (!reference) return base::fail(reference.error());
    const base::Result<RowView> row = values.read(stored, *reference);
    if (row) continue;
    if (row.error().code != base::Code::damaged) return base::fail(row.error());
    replacements.push_back(
        {Bucket::key, stored.id, stored.main, stored.sub, std::string(reference->head).append(placeholder).append(reference->tail)});
    sum.remove(reference->hash);
    sum.add(hash(replacements.back()));
  }
}

base::Status replace_damaged_bulks(Store& store, std::string_view placeholder) {
  constexpr std::uint64_t kSalvageCacheBytes = 4U << 20U;
  base::Result<Connection> connection = Connection::open(store, kDatabaseFile, Access::write, kSalvageCacheBytes);
  if (!connection) return base::fail(connection.error());
  Statement meta_read;
  Statement meta_write;
  Statement put;
  base::Status done = connection->prepare_all({{meta_read, meta_read_sql()}, {meta_write, meta_write_sql()}, {put, put_sql(Bucket::key)}});
  if (done) done = connection->run("BEGIN IMMEDIATE");
  if (!done) return done;
  base::Result<Meta> meta = read_meta(meta_read);
  if (!meta) return base::fail(meta.error());
  const base::Result<std::vector<Row>> replacements = find_replacements(store, *connection, placeholder, meta->rows);
  if (!replacements) return base::fail(replacements.error());
  for (const Row& row : *replacements) {
    if (done) done = bind_row(put, row.view()).run();
  }
  if (done) done = write_meta(meta_write, *meta);
  return done ? connection->run("COMMIT") : done;
}

}  // namespace

base::Status salvage(io::Disk& disk, io::Random& random, const BackendOptions& options, const base::StoreMark& mark,
                     std::string_view placeholder) {
  Store store(disk, random, directory_of(options.directory_prefix, mark.generation), mark.generation);
  const Call call(store, "store/salvage", 0);
  base::Marks ignored;
  base::Status done = correct_pages(store);
  if (done) done = prepare_directory(store, mark.applied == base::LogIndex(), ignored);
  return done ? replace_damaged_bulks(store, placeholder) : done;
}

}  // namespace sqlite
