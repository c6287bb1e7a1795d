#include "apps/lib/hosting/dump/dump_command.h"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <system_error>
#include <utility>
#include <vector>

#include "apps/lib/hosting/dump/options.h"
#include "apps/lib/hosting/dump/output.h"
#include "apps/lib/hosting/dump/row_sorter.h"
#include "apps/lib/hosting/dump/sources.h"
#include "apps/lib/runs/progress_line.h"
#include "core/base/format.h"
#include "core/base/text.h"
#include "core/node/gateway/json_tree.h"
#include "core/service/evolution/comparison.h"
#include "core/service/inspect/datum.h"
#include "core/service/inspect/row_json.h"
#include "core/service/state/header.h"
#include "io/real/space_reclaimer.h"

namespace hosting::dump::inline lockstep_internal {

namespace {

constexpr int kDumpFailed = 1;
constexpr int kPipeClosed = 128 + SIGPIPE;  // as a shell reports a process that this signal has ended

std::string rows_text(std::uint64_t count) { return std::to_string(count) + (count == 1 ? " row" : " rows"); }

struct RawRows {
  std::uint64_t count = 0;
  std::string first_cause;  // in parentheses; empty if it is unknown
};

class Dump final : private node::RowConsumer {
 public:
  Dump(const service::Schema& schema, const std::vector<service::TableInfo>& catalog, Options& options)
      : schema_(schema), catalog_(catalog), options_(options) {}

  // Returns the lines for stderr.
  base::Result<std::vector<std::string>> run() {
    // A bad output path shows before the long part.
    const base::Result<std::unique_ptr<Output>> output = open_output();
    if (!output) return base::fail(output.error());
    base::Result<RowSorter> sorter = RowSorter::create();
    if (!sorter) return base::fail(sorter.error());
    sorter_ = &*sorter;
    const base::Result<Origin> origin = read_source();
    reading_.clear();
    if (!origin) return base::fail(origin.error());
    base::Status written = write_rows(**output);
    if (written) written = (*output)->finish(header_, origin->applied);
    is_pipe_closed_ = !written && written.error().code == base::Code::unavailable;
    if (!written) return base::fail(written.error());
    return report(*origin);
  }

  bool is_pipe_closed() const { return is_pipe_closed_; }

 private:
  base::Result<std::unique_ptr<Output>> open_output() const {
    if (options_.sqlite_path.empty()) return json_output();
    std::vector<service::TableInfo> tables;
    std::copy_if(catalog_.begin(), catalog_.end(), std::back_inserter(tables),
                 [this](const service::TableInfo& table) { return options_.selection.has_table(table.name); });
    return sqlite_output(options_.sqlite_path, tables);
  }

  base::Result<Origin> read_source() {
    std::error_code ignored;
    if (std::filesystem::is_directory(options_.path, ignored)) {
      return read_stopped_member(options_.path, schema_, options_.download.allows_stale, *this);
    }
    base::Result<lockstep::BackupSource> backup =
        options_.cluster ? download_backup(*options_.cluster, options_.download) : lockstep::BackupSource::open(options_.path);
    if (!backup) return base::fail(backup.error());
    base::Result<Origin> origin = read_backup(*backup, schema_, *this);
    if (options_.cluster) io::real::reclaim_if_unused(backup->descriptor());
    return origin;
  }

  base::Status take(const sqlite::RowView& row) override {
    if (row.bucket == service::Header::kBucket) {
      std::optional<service::Header> header = service::decode_header(row.value);
      if (!header)
        return base::fail(base::Code::invalid, "the data is of a later release of Lockstep; dump it with the build that wrote it");
      header_ = std::move(*header);
    }
    if (row.bucket != sqlite::Bucket::key) return {};
    const std::optional<service::RowParts> parts = service::decode_row(row.value);
    if (!parts) return base::fail(base::Code::damaged, "row " + std::to_string(row.id) + " belongs to no table");
    if (parts->table == catalog_[schema_.stored_schema()].name) stored_schema_ = parts->key;
    if (parts->key == lockstep::detail::kFillCompleteRow && service::is_internal_table(parts->table)) complete_.emplace(parts->table);
    reading_.show(++read_count_, 0);
    return options_.selection.has_row(parts->table, parts->key) ? sorter_->add(row.id, *parts) : base::Status();
  }

  base::Status write_rows(Output& output) {
    // The line would get in the way of JSON on the same terminal, also through a pipe.
    runs::ProgressLine progress("writing", "rows", !options_.sqlite_path.empty());
    std::optional<service::TableInfo> table;
    return sorter_->for_each([&](const service::RowParts& row) -> base::Status {
      if (!table || table->name != row.table) {
        const service::TableInfo* const known = service::find_table(catalog_, row.table);
        table = known != nullptr ? *known : service::TableInfo{std::string(row.table)};
      }
      const base::Result<Written> written = output.write(*table, row.key, row.value);
      if (!written) return base::fail(written.error());
      if (*written != Written::decoded) count_raw_row(*table, row);
      progress.show(++written_count_, 0);
      return {};
    });
  }

  void count_raw_row(const service::TableInfo& table, const service::RowParts& row) {
    const bool is_readable = service::is_decodable(table.key, row.key) && service::is_decodable(table.value, row.value);
    RawRows& rows = (is_readable ? without_json_ : undecoded_)[table.name];
    if (++rows.count > 1) return;
    const std::string why = service::why_not_json(table.value, row.value);
    if (why.empty()) return;
    std::string key;
    service::append_json_member(key, "key", table.key, row.key);
    rows.first_cause = " (in the first" + (key.empty() ? "" : ", with " + node::json_excerpt(key.substr(1))) + ", " + why + ")";
  }

  std::vector<std::string> report(const Origin& origin) const {
    const lockstep::detail::Definition& definition = schema_.definition();
    std::vector<std::string> lines = {"dumped " + rows_text(written_count_) + " of " + definition.name + " as of log index " +
                                      base::to_text(origin.applied)};
    lines.insert(lines.end(), origin.notes.begin(), origin.notes.end());
    if (header_.version > definition.version) {
      lines.push_back(
          base::format("the data has version {}, but this build has only version {}, and omits the fields that it does not know",
                       header_.version, definition.version));
    }
    const base::Result<service::StoredSchema> stored = service::parse_schema(stored_schema_);
    if (stored && header_.version <= definition.version) {
      const base::Status fits = check_fit(*stored, service::declared_schema(schema_));
      if (!fits) lines.push_back("values may be wrong, because " + fits.error().detail);
    }
    for (const lockstep::detail::MigrationDefinition& migration : definition.migrations) {
      const bool has_effect = migration.since <= header_.version && header_.version < end_version(definition, migration);
      if (!has_effect || complete_.contains(definition.tables[migration.state].name)) continue;
      lines.push_back("the migration \"" + migration.name + "\" has not finished, so \"" + definition.tables[migration.target].name +
                      (migration.is_rewrite ? "\" has rows in their old form and in their new one" : "\" lacks rows"));
    }
    for (const auto& [name, rows] : undecoded_) {
      const char* const why = service::find_table(catalog_, name) != nullptr ? "its types do not fit" : "this build lacks the table";
      const char* const where = options_.sqlite_path.empty() ? "raw_key and raw_value" : "the table \"$undecoded\"";
      lines.push_back("cannot decode " + rows_text(rows.count) + " of \"" + base::escaped(name) + "\", because " + why + rows.first_cause +
                      "; see " + where);
    }
    for (const auto& [name, rows] : without_json_) {
      const char* const where = options_.sqlite_path.empty() ? "see raw_value, or use --sqlite for the other fields"
                                                             : "the column of such a field has its protobuf encoding as a blob";
      lines.push_back("JSON cannot show " + rows_text(rows.count) + " of \"" + base::escaped(name) + "\" that handlers can read" +
                      rows.first_cause + "; " + where);
    }
    return lines;
  }

  const service::Schema& schema_;
  const std::vector<service::TableInfo>& catalog_;
  Options& options_;
  RowSorter* sorter_ = nullptr;  // during run()
  service::Header header_;
  std::string stored_schema_;
  std::set<std::string> complete_;  // the tables of state of the finished fills
  runs::ProgressLine reading_{"reading", "rows", true};
  std::uint64_t read_count_ = 0;
  std::uint64_t written_count_ = 0;
  std::map<std::string, RawRows> undecoded_;  // by table
  std::map<std::string, RawRows> without_json_;
  bool is_pipe_closed_ = false;
};

base::Result<int> run_dump(const std::string& program, const service::Schema& schema, const runs::Flags& flags) {
  const std::vector<service::TableInfo> catalog = service::catalog_of(schema);
  base::Result<Options> options = read_options(flags, catalog);
  if (!options) return base::fail(options.error());
  // Writes then fail with an error instead, and the unfinished SQLite file is removed.
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);
  Dump dump(schema, catalog, *options);
  const base::Result<std::vector<std::string>> lines = dump.run();
  if (dump.is_pipe_closed()) return kPipeClosed;
  for (const std::string& line : lines ? *lines : std::vector{lines.error().detail}) {
    base::println(stderr, "{}: {}", program, line);
  }
  return lines ? 0 : kDumpFailed;
}

}  // namespace

}  // namespace hosting::dump

runs::Command hosting::dump_command(const std::string& program, const service::Schema& schema) {
  return {.name = "dump",
          .arguments = "BACKUP | DATA_DIR | --endpoints HOST:PORT",
          .summary = "print the service's tables as JSON, or write them to an SQLite file",
          .description =
              "Prints one line of JSON for each row, in the order of tables and keys. The source is a backup, the data directory of a "
              "stopped member, or a running cluster, which only an administrator may dump. The command changes none of them, and runs no "
              "handler. It needs disk space for up to three times the data in TMPDIR (default: /var/tmp).\n\n"
              "ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY and ETCDCTL_AUTH_JWT_TOKEN supply those flags if they are not given.",
          .flags = dump::dump_flags(),
          .example = "dump --endpoints 127.0.0.1:2379 --sqlite tables.db",
          .exit_codes = "0 the dump is complete; 1 it failed; 2 invalid command line; 141 the reader closed the pipe.",
          .run = [program, &schema](const runs::Flags& flags) { return dump::run_dump(program, schema, flags); }};
}
