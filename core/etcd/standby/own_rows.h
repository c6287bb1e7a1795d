// core/etcd/standby/own_rows.h: the rows that a standby makes itself, where its history does not continue that of the source.
//
// They are staged at or below a revision that is compacted as soon as it is published.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "core/etcd/standby/session.h"

namespace etcd::inline lockstep_internal {

// A read at this revision sees staged rows too.
inline constexpr mvcc::Revision kStagedRevision{UINT64_MAX};

// Returns the key's next record, or nullopt to leave the key as it is.
using Rewrite = std::function<std::optional<std::string>(std::string_view key, const mvcc::KeyVersion& version)>;

// Returns nullopt, and ends the session, if the row cannot be read. The record's views last until the store is used again.
std::optional<mvcc::Record> read_own_record(Session& session, const mvcc::KeyVersion& version);

// Offers each key that exists at `at` to `rewrite`, and stages the results at `revision`.
void rewrite_keys(Session& session, mvcc::Revision at, std::int64_t revision, Rewrite rewrite, Then then, const std::string& from = {});

// Makes `step` publish all staged rows, and raise the store's revision to `revision`.
void publish_at(Session& session, std::int64_t revision, standby::Step& step);

// Undoes the staged rows, bumps the revision and promotes the standby. Requires: the phase is FORCING.
void force_promotion(Session& session);

}  // namespace etcd
