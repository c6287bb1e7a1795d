#include "sim/etcd/kv/operation.h"

#include <doctest/doctest.h>

namespace sim::etcd {

TEST_CASE("an operation reads back as it was written") {
  const char* const texts[] = {
      "put k1 300",
      "put k1 0 prev",
      "put k1 0 lease=7 prev",
      "get k1",
      "get k1 k4 back=3 limit=2 serializable keys",
      "get k1 * count descending",
      "get k1 * limit=3 by=value descending",
      "get k1 * by=version",
      "delete k1 k3 prev",
      "compact 12",
      "compact 0 physical",
      "stream k1",
      "stream k1 * back=0 limit=9 serializable keys count",
      "stream k1 * by=mod max_mod=0 unordered ahead",
      "get \"\" min_mod=1 max_mod=2 min_create=3 max_create=4 bad_order bad_target",
      "put k1 1 lease=7 keep_value keep_lease",
      "txn [ ] [ put k1 0 keep_value ; get k1 blank ] [ ]",
      "hash",
      "hash back=7",
      "move 2",
      "txn [ ] [ ] [ ]",
      "txn [ k1 mod = seen ; k2 k5 version > 0 ; k3 * value != seen ; k4 lease = 7 ] [ put k1 9 ; get k2 * limit=1 ] [ delete k3 ]",
      "txn [ ] [ ] [ delete k3 ; txn [ k1 create < 4 ] [ put k4 0 lease=9000000000 ] [ ] ]",
  };
  for (const char* text : texts) {
    CAPTURE(text);
    const base::Result<KvOperation> operation = parse_operation(text);
    REQUIRE(operation);
    CHECK_EQ(to_text(*operation), text);
  }
}

TEST_CASE("what is no operation is refused") {
  const char* const texts[] = {
      "",          "put",           "put k1",          "put k1 many",  "get k1 k2 k3", "jump k1", "get k1 limit=-1", "compact", "compact x", "stream", "hash k1", "txn [ ] [ compact 3 ] [ ]", "txn [ ] [ ] [ hash ]",
      "txn [ ] [ ]", "txn [ k1 ] [ ] [ ]", "txn [ k1 value = 3 ] [ ] [ ]", "txn [ ] [ put k1 ] [ ]", "txn [ ] [ put k1 0", "put k1 0 ]",
      "put k1 0 lease=0", "put k1 0 lease=-1", "get k1 lease=7", "get k1 by=lease", "get k1 by=", "delete k1 by=mod",
      "put k1 0 keep_value", "txn [ ] [ get k1 ahead ] [ ]", "delete k1 min_mod=1", "get k1 max_create=",
      "txn [ ] [ put k1 0 ; ] [ ]", "move", "move x", "move 1 2", "move -1", "txn [ ] [ move 1 ] [ ]",
  };
  for (const char* text : texts) {
    CAPTURE(text);
    CHECK_FALSE(parse_operation(text));
  }
}

}  // namespace sim::etcd
