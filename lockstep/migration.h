// lockstep/migration.h: the options of the migrations that Service::migrate_by_copy() and Service::migrate_in_place() declare.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "lockstep/definition.h"
#include "lockstep/encoding.h"
#include "lockstep/table.h"

namespace lockstep::detail {

// `source` and `target` are the members of the service that declare the tables. `migration` lacks the IDs of its tables.
MigrationDefinition& add_migration(Definition& definition, MigrationDefinition migration, const void* source, const void* target);

// The functions below need a running handler, and may interrupt it.

// Returns false if a copy has not finished with this table, so that the handler must not use it.
bool require_copied(const Definition& definition, TableId table);
// Returns false if a migration keeps the handler from using this index.
bool require_migrated(const Definition& definition, const IndexDefinition& index);
// Reads a row as a handler must see it. A row that a rewrite has not reached yet is converted. The view is valid until the next call.
std::optional<std::string_view> read_migrated_row(const Definition& definition, TableId table, std::string_view key);
// Call it before a handler changes a row. nullopt erases the row.
void follow_in_migrations(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value);
// Call it before an operator's edit changes a row. It also updates the indexes.
void follow_edit(const Definition& definition, TableId table, std::string_view key, std::optional<std::string_view> value);

// The source rows that the fill has visited, the rows that it has written for them, and the source rows for which it has written none.
struct MigrationCounts {
  std::uint64_t read = 0;
  std::uint64_t written = 0;
  std::uint64_t omitted = 0;
};

struct MigrationProgress {
  MigrationCounts counts;
  std::uint64_t step_rows = 1;  // the size of the next step
  std::uint64_t sample_count = 0;
  std::string next_key;  // the fill has visited exactly the keys before this one, unless it is complete
};

// Takes the value of kFillProgressRow or of kFillCompleteRow. Returns nullopt if it is malformed.
std::optional<MigrationProgress> decode_progress(std::string_view value);

// Appends what the first function that does not throw makes of the row, of those up to this fallback. Returns the last exception as an
// error, or an error with the code `data_loss` if the row does not have the table's types. It needs no running handler.
std::optional<Error> convert_row(const MigrationDefinition& migration, std::size_t fallback_count, std::string_view key,
                                 std::string_view value, FieldOrder order, EncodedRows& out);
// Takes the source key and the value of a row with kSampleRowPrefix. Returns whether this build's functions do what the sample says.
bool matches_sample(const MigrationDefinition& migration, std::string_view key, std::string_view sample, FieldOrder order);

// The error of a handler ends with this if a function of or_else() is not in effect yet.
inline constexpr std::string_view kAwaitsFallbackText = "; its or_else() takes effect once all members have it, and are finalized";

// --- erasing the types of the author's function -------------------------------------------------------

// Gives access to a table whose base classes are not public.
struct TableAccess {
  template <typename Key, typename Mapped>
  static const void* object_of(const Ordered<Key, Mapped>& table) {
    return static_cast<const RawTable*>(&table);
  }
};

template <typename T>
struct MigratedTable : std::false_type {};
template <typename Key, typename Mapped>
struct MigratedTable<Table<Key, Mapped>> : std::true_type {
  static void append(EncodedRows& rows, const std::pair<Key, Mapped>& row, FieldOrder order) {
    rows.emplace_back(encode(row.first), encode(row.second, order));
  }
  // Returns false if the row does not have the table's types.
  template <typename Visit>
  static bool visit(std::string_view key_bytes, std::string_view value_bytes, const Visit& visitor) {
    Key key{};
    Mapped value{};
    if (!decode(key_bytes, key) || !decode(value_bytes, value)) return false;
    visitor(std::move(key), std::move(value));
    return true;
  }
  template <typename Function>
  using Result = std::invoke_result_t<const Function&, Key, Mapped>;
};
template <typename Key>
struct MigratedTable<Set<Key>> : std::true_type {
  static void append(EncodedRows& rows, const Key& key, FieldOrder /*order*/) { rows.emplace_back(encode(key), std::string()); }
  template <typename Visit>
  static bool visit(std::string_view key_bytes, std::string_view /*value_bytes*/, const Visit& visitor) {
    Key key{};
    if (!decode(key_bytes, key)) return false;
    visitor(std::move(key));
    return true;
  }
  template <typename Function>
  using Result = std::invoke_result_t<const Function&, Key>;
};

template <typename Source, typename Function>
using Converted = typename MigratedTable<Source>::template Result<Function>;

// The types must be exactly the target's, because a conversion of pairs could narrow a number without a warning.
template <typename Source, typename Target, typename Function>
constexpr bool is_copy_function() {
  if constexpr (!requires { typename Converted<Source, Function>; }) {
    return false;
  } else {
    using Row = typename Target::Element;
    using Returns = std::remove_cvref_t<Converted<Source, Function>>;
    return std::is_same_v<Returns, Row> || std::is_same_v<Returns, std::optional<Row>> || std::is_same_v<Returns, std::vector<Row>>;
  }
}

template <typename Source, typename Target, typename Function>
Conversion copy_conversion(Function convert) {
  return [convert](std::string_view key, std::string_view value, FieldOrder order, EncodedRows& out) {
    return MigratedTable<Source>::visit(key, value, [&](auto&&... row) {
      using Row = typename Target::Element;
      const auto result = std::invoke(convert, std::forward<decltype(row)>(row)...);
      if constexpr (std::is_same_v<decltype(result), const Row>) {
        MigratedTable<Target>::append(out, result, order);
      } else if constexpr (std::is_same_v<decltype(result), const std::optional<Row>>) {
        if (result) MigratedTable<Target>::append(out, *result, order);
      } else {
        for (const auto& one : result) MigratedTable<Target>::append(out, one, order);
      }
    });
  };
}

template <typename Key, typename Mapped, typename Function>
constexpr bool is_rewrite_function() {
  if constexpr (!std::is_invocable_v<const Function&, Key, Mapped>) return false;
  else return std::is_same_v<std::invoke_result_t<const Function&, Key, Mapped>, Mapped>;
}

template <typename Key, typename Mapped, typename Function>
Conversion rewrite_conversion(Function convert) {
  return [convert](std::string_view key_bytes, std::string_view value_bytes, FieldOrder order, EncodedRows& out) {
    return MigratedTable<Table<Key, Mapped>>::visit(key_bytes, value_bytes, [&](Key&& key, Mapped&& value) {
      out.emplace_back(key_bytes, encode(std::invoke(convert, std::move(key), std::move(value)), order));
    });
  };
}

}  // namespace lockstep::detail

namespace lockstep {

// The options of a copy.
template <typename Source, typename Target>
class DeclaredCopy {
 public:
  template <typename Function>
  DeclaredCopy(detail::MigrationDefinition& copy, Function convert) : copy_(copy) {
    or_else(std::move(convert));
  }

  // Ends the copy at this version, although its source stays. From then on the two tables are independent.
  DeclaredCopy& until(std::uint32_t version) {
    copy_.until = version;
    return *this;
  }
  // Adds a function for the rows for which the earlier ones throw. That needs no new version, and takes effect with the finalization.
  template <typename Function>
  DeclaredCopy& or_else(Function convert) {
    constexpr bool kConverts = detail::is_copy_function<Source, Target, Function>();
    static_assert(kConverts,
                  "a copy's function must be `static std::pair<NewKey, NewValue> name(const Key& key, const Value& value)`, with exactly "
                  "the target's types; it may also return a std::optional or a std::vector of such pairs");
    copy_.declared.fallback_count = copy_.functions.size();
    if constexpr (kConverts) copy_.functions.push_back(detail::copy_conversion<Source, Target>(std::move(convert)));
    return *this;
  }

 private:
  detail::MigrationDefinition& copy_;
};

// The options of a rewrite.
template <typename Key, typename Mapped>
class DeclaredRewrite {
 public:
  template <typename Function>
  DeclaredRewrite(detail::MigrationDefinition& rewrite, Function convert) : rewrite_(rewrite) {
    or_else(std::move(convert));
  }

  // Declares that no row gets another key in any index, so that no handler waits for the migration. The members check that for all rows,
  // and the version does not rise while it is untrue for one. A later build may remove this call.
  DeclaredRewrite& keeps_indexes() {
    rewrite_.declared.keeps_indexes = true;
    return *this;
  }
  // Adds a function for the rows for which the earlier ones throw. That needs no new version, and takes effect with the finalization.
  template <typename Function>
  DeclaredRewrite& or_else(Function convert) {
    constexpr bool kConverts = detail::is_rewrite_function<Key, Mapped, Function>();
    static_assert(kConverts,
                  "a rewrite's function must be `static Value name(const Key& key, Value value)`, with exactly the table's types");
    rewrite_.declared.fallback_count = rewrite_.functions.size();
    if constexpr (kConverts) rewrite_.functions.push_back(detail::rewrite_conversion<Key, Mapped>(std::move(convert)));
    return *this;
  }

 private:
  detail::MigrationDefinition& rewrite_;
};

}  // namespace lockstep
