// core/service/outcome.h: the log entry of a service from feature level 23 on: a command, and what the leader has made of it
// (docs/formats/service.md#outcomes).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace service::inline lockstep_internal {

// The first byte of such an entry. No CommandKind has this number.
inline constexpr std::uint8_t kEntryWithOutcome = 84;

struct LoggedOutcome {
  std::string_view command = {};     // encoded, with the leader's stamp
  std::uint64_t build = 0;           // the leader's
  std::uint64_t based_on = 0;        // the write count of the state on which it was computed
  std::uint64_t write_count = 0;     // that it adds
  bool wakes_all = false;            // any waiting handler may now have another result
  bool drops_table = false;          // it removes all rows of the table that the command names, and has no other changes
  std::string_view header = {};      // an encoded Header if the command has changed one of its decisions, and otherwise empty
  std::string_view conditions = {};  // that handlers have notified, each as by append_condition()
  std::string_view answer = {};      // encoded
  std::string_view changes = {};     // each as by append_change(), in order; last in the encoding, so the caller may append them instead
};

// An outcome with more changes than this takes one further row ID, for a tombstone (state/tombstones.h).
inline constexpr std::size_t kChangesWithoutTombstoneMax = 8;

struct LoggedChange {
  std::string_view row;  // as the store has it (state/row_format.h); without a value unless it is a put
  bool is_put = false;
  bool is_cached = false;  // the leader has read this row lately, so the next leader probably will
};

inline bool has_outcome(std::string_view bytes) { return bytes.starts_with(char{kEntryWithOutcome}); }

void append_outcome(std::string& bytes, const LoggedOutcome& outcome);
void append_condition(std::string& conditions, std::string_view condition);
void append_change(std::string& changes, const LoggedChange& change);

// The results point into the arguments. nullopt: malformed, or of another kind.
std::optional<LoggedOutcome> decode_outcome(std::string_view bytes);
std::optional<std::string_view> take_condition(std::string_view& conditions);
std::optional<LoggedChange> take_change(std::string_view& changes);

// The command of an entry that has an outcome. Any other bytes are returned as they are.
std::string_view command_in(std::string_view bytes);

}  // namespace service
