// core/service/evolution/stored_schema.h: describes the data of a service, so that a build can be compared with it (docs/decisions/0024-stored-schema.md).
//
// A build *declares* a schema. The replicated state *stores* one, which has accumulated those of all builds that the whole cluster has run.
// Both have the same text form (docs/formats/schema.md), which depends neither on the compiler nor on the release of protobuf.
//
// Invariant: each type that names a message has an element in `messages`.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/service/inspect/catalog.h"
#include "lockstep/definition.h"

namespace service::inline lockstep_internal {

using lockstep::detail::kNoVersion;

// A type is text: `uint32`, the elements of a tuple such as `string,int64`, or a message such as `.jobs.Job`. Empty: it has no bytes.
inline bool is_message_type(std::string_view type) { return type.starts_with('.'); }

// Format 1 lacks all that the comments below mark with (2). A cluster stores it below feature level 21.
enum class SchemaFormat : std::uint8_t { first = 1, with_history = 2 };

struct StoredEnumValue {
  int number = 0;
  bool is_removed = false;  // the last build lacks this name
  std::string type = {};    // the enum's full name
};
using StoredEnum = std::map<std::string, StoredEnumValue>;  // by name

struct StoredField {
  std::string name;
  std::string type;
  std::string label;       // singular, optional, required, repeated, packed or map
  std::string oneof = {};  // empty: none
  bool is_group = false;

  std::string json_name = {};      // (2) empty unless the .proto file gives one
  StoredEnum values = {};          // (2)
  bool is_removed = false;         // (2) the last build lacks this number
  std::string default_value = {};  // (2) empty unless the .proto file gives one
  bool is_extension = false;       // (2)
};
using StoredMessage = std::map<int, StoredField>;  // by number

struct StoredTable {
  TableKind kind = TableKind::unknown;  // unknown: no recorded build has declared it
  std::string key = {};
  std::string value = {};     // for an outbox, this describes its request
  std::string response = {};  // set only for an outbox

  // These fields are used only for an index, and the first two also for a migration.
  std::string table = {};
  std::uint32_t since = 1;
  bool is_unique = false;

  // These fields mean the same as those of lockstep::detail::Drop. A migration counts as dropped from its end on.
  std::uint32_t dropped_since = kNoVersion;
  bool discards_work = false;
  std::set<std::string> unrelated_tasks = {};

  // (2) The enums of .proto files that are not fields, by their places, such as `key1` for the second element of the key.
  std::map<std::string, StoredEnum> enums = {};
  std::string target = {};  // set only for a copy
  lockstep::detail::MigrationOptions options = {};

  bool is_optional = false;  // (2) it was added without a version, so the cluster can roll back to a build that lacks it
  bool is_removed = false;   // (2) the cluster has done so while the table was empty, so later builds may lack it too

  bool is_migration() const { return kind == TableKind::copy || kind == TableKind::rewrite; }
  bool has_work() const { return kind == TableKind::timers || kind == TableKind::tasks || kind == TableKind::outbox; }
  bool is_plain() const { return kind == TableKind::table || kind == TableKind::set || kind == TableKind::value; }
};

struct StoredMethod {
  std::string request;
  std::uint32_t until = kNoVersion;
  std::string response = {};  // (2)
};

struct StoredBuild {
  std::uint64_t hash = 0;  // the hash of the schema that it declares
  std::uint32_t version = 1;
};

struct StoredSchema {
  std::string service;
  std::uint32_t version = 1;         // the version of the build or of the cluster
  std::uint32_t oldest_version = 1;  // above `version` only while a new cluster runs its hooks
  std::uint64_t generation = 0;      // counts the merges

  std::map<std::string, StoredTable, std::less<>> tables = {};
  std::map<std::string, StoredMethod, std::less<>> writes = {};
  std::map<std::string, StoredMessage, std::less<>> messages = {};  // by type
  std::vector<StoredBuild> builds = {};                             // those that may still run; the last one was merged last
  std::uint32_t keys_since = kNoVersion;                            // the first version with idempotency keys

  SchemaFormat format = SchemaFormat::first;
  std::map<std::string, std::uint32_t> hooks = {};              // (2) their versions; those up to `version` have been started
  std::map<std::string, StoredMethod, std::less<>> reads = {};  // (2) those of the last build

  // The ranges [first, last) of field numbers that each message reserves. Only a declared schema has them, and its text and hash do not.
  std::map<std::string, std::vector<std::pair<int, int>>, std::less<>> reserved = {};

  // Returns null if the schema has no such table.
  const StoredTable* find(std::string_view table) const;
  // The internal tables of a dropped index or an ended migration count as dropped too.
  bool is_dropped(std::string_view table) const;
  // The version after the copy's own drops its target and keeps its source. So that version does not need the copy to be complete.
  bool is_abandoned(std::string_view migration) const;
  bool is_retired(std::string_view method) const;
  std::uint64_t hash() const;
};

StoredSchema declared_schema(const Schema& schema);
// Omits what the format lacks.
StoredSchema in_format(StoredSchema declared, SchemaFormat format);

std::string to_text(const StoredSchema& schema);
// Fails with `invalid`, and names the line, if the text is malformed.
base::Result<StoredSchema> parse_schema(std::string_view text);

// The index or the migration for one of its own tables, such as `$by_owner.state`. Any other name is returned unchanged.
std::string_view declared_name(std::string_view table);

}  // namespace service
