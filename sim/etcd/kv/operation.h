// sim/etcd/kv/operation.h: what a simulated client asks, as a line of a trace.
//
//   put KEY SIZE [lease=ID] [prev] [keep_value] [keep_lease]    the value is unique: client, number, and padding up to SIZE bytes
//   get KEY [END] [back=N] [limit=N] [by=version|create|mod|value] [min_mod=N] [max_mod=N] [min_create=N] [max_create=N]
//       [serializable] [keys] [count] [descending] [unordered] [ahead] [bad_order] [bad_target] [blank]
//   stream KEY [END] …                      the same as a RangeStream, read whole
//   delete KEY [END] [prev]
//   txn [ COMPARE ; … ] [ OPERATION ; … ] [ OPERATION ; … ]     if, then, else; txns may be nested
//   compact N [physical]                    to N revisions before the newest that anybody has been shown
//   hash [back=N] [ahead]                   HashKV
//   move N                                  MoveLeader to the member with this number, counted from 0; only the leader does that
//
//   COMPARE: KEY [END] version|create|mod|value|lease =|!=|<|> NUMBER|seen
//
// KEY and END are words; END `*` stands for "every key from KEY on". `back=N` reads N revisions before the newest that
// anybody has been shown; `seen` is what KEY has there, as a client that read it before would compare it. The filters count back too, and
// `ahead` reads the revision behind that newest one. `unordered` names a target to sort by, and no order.
//
// `edge=N`, on a read, a hash or a compaction, replaces that distance. It names a revision at the model's newest compaction: 0 is the last one
// that is gone, 1 the first that can be read, and so on.
//
// A line may be one that members have to refuse. The KEY `""` is empty. `keep_value` sends a value unless SIZE is 0, which it may be only in
// a transaction. `bad_order` and `bad_target` send numbers that mean nothing. A `blank` read of a transaction is an operation of no kind.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace sim::etcd::inline lockstep_internal {

enum class OperationKind : std::uint8_t { put, get, erase, txn, compact, stream, hash, move };
inline constexpr std::size_t kOperationKindCount = 8;
enum class CompareTarget : std::uint8_t { version, create, mod, value, lease };
enum class CompareRelation : std::uint8_t { equal, not_equal, less, greater };

struct KvCompare {
  std::string key;
  std::string range_end;
  CompareTarget target = CompareTarget::version;
  CompareRelation relation = CompareRelation::equal;
  std::int64_t number = -1;  // below zero: as seen
};

struct KvOperation {
  OperationKind kind = OperationKind::get;
  std::string key;
  std::string range_end;  // as on the wire: empty for one key, one zero byte for an open end
  std::uint64_t value_bytes = 0;
  std::int64_t lease = 0;  // of a put; 0: none
  bool prev_kv = false;
  bool is_serializable = false;
  bool keys_only = false;
  bool count_only = false;
  bool is_descending = false;
  bool is_physical = false;
  bool keeps_value = false;
  bool keeps_lease = false;
  bool is_unordered = false;
  bool is_ahead = false;
  bool has_bad_order = false;
  bool has_bad_target = false;
  bool is_blank = false;
  std::array<std::int64_t, 4> filters = {-1, -1, -1, -1};  // min_mod, max_mod, min_create, max_create; below zero: not set
  std::int64_t back = -1;  // below zero: the newest revision
  std::int64_t edge = -1;  // below zero: not set
  std::int64_t limit = 0;
  int sort_target = 0;  // etcdserverpb.RangeRequest.SortTarget
  std::uint32_t member = 0;  // of move
  std::vector<KvCompare> compares;
  std::vector<KvOperation> success;
  std::vector<KvOperation> failure;
};

inline constexpr std::string_view kEmptyKeyWord = "\"\"";

// The keys of clients that only fill the store begin with it.
inline constexpr char kFillingKey = 'q';
bool fills_store(const KvOperation& operation);

std::string to_text(const KvOperation& operation);
std::string to_text(const KvCompare& compare);
base::Result<KvOperation> parse_operation(std::string_view text);

// The value that the `part`th put of operation `number` of client `client` writes: nobody else ever writes it.
std::string unique_value(std::uint32_t client, std::uint32_t number, std::uint32_t part, std::uint64_t bytes);

}  // namespace sim::etcd
