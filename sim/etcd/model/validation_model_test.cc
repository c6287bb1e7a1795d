#include "sim/etcd/model/validation_model.h"

#include <doctest/doctest.h>

#include <string>
#include <utility>

#include "sim/etcd/kv/wire_request.h"

namespace sim::etcd {

namespace {

// Returns an empty string if the line is valid.
std::string why_invalid(const std::string& line) {
  const Invalid wrong = make_request(0, 1, parse_operation(line).value(), Model(), 1).invalid;
  return wrong ? wrong->message.substr(wrong->message.find(' ') + 1) : "";
}

std::string so_many_reads(int count) {
  std::string out = "get a";
  while (--count > 0) out += " ; get a";
  return out;
}

}  // namespace

TEST_CASE("the first flaw of a request determines its error") {
  const std::pair<std::string, std::string> cases[] = {
      {R"(get "" bad_order)", "key is not provided"},
      {"get a bad_order", "invalid sort option"},
      {"stream a bad_target", "invalid sort option"},
      {"stream a * by=mod unordered", ""},
      {"stream a * descending min_mod=0", "does not support custom sort orders"},
      {"stream a * max_create=0", "does not support revision filters"},
      {"put a 1 lease=1 keep_value keep_lease", "value is provided"},
      {"put a 1 lease=1 keep_lease", "lease is provided"},
      {R"(delete "")", "key is not provided"},
      {R"(txn [ "" version = 0 ] [ get a blank ] [ ])", "key is not provided"},
      {"txn [ ] [ put a 0 ; put a 0 ] [ txn [ ] [ ] [ get a blank ] ]", "key not found"},
      {"txn [ ] [ " + so_many_reads(128) + " ] [ ]", ""},
      {"txn [ ] [ ] [ " + so_many_reads(129) + " ]", "too many operations in txn request"},
      {"txn [ ] [ get a ; txn [ ] [ " + so_many_reads(126) + " ] [ ] ] [ ]", ""},
      {"txn [ ] [ get a ; txn [ ] [ " + so_many_reads(127) + " ] [ ] ] [ ]", "too many operations in txn request"},
  };
  for (const auto& one : cases) {
    CAPTURE(one.first);
    CHECK_EQ(why_invalid(one.first), one.second);
  }
}

TEST_CASE("a put collides with other writes that can run in the same transaction") {
  const std::pair<std::string, bool> cases[] = {
      {"put a 0 ; put a 0", true},
      {"put b 0 ; delete a c", true},
      {"put c 0 ; delete a c", false},
      {"put b 0 ; delete a *", false},
      {"delete a ; delete a", false},
      {"txn [ ] [ put a 0 ] [ put a 0 ]", false},
      {"txn [ ] [ put a 0 ] [ delete a ]", false},
      {"txn [ ] [ put a 0 ] [ ] ; txn [ ] [ ] [ put a 0 ]", true},
      {"txn [ ] [ put a 0 ] [ ] ; delete a", true},
      {"put a 0 ; txn [ ] [ ] [ delete a ]", true},
      {"txn [ ] [ delete a ] [ ] ; txn [ ] [ put a 0 ] [ ]", true},
      {"txn [ ] [ put a 0 ] [ ] ; txn [ ] [ delete a ] [ ]", false},
  };
  for (const auto& one : cases) {
    CAPTURE(one.first);
    CHECK_EQ(why_invalid("txn [ ] [ put a 0 ] [ " + one.first + " ]"), one.second ? "duplicate key given in txn request" : "");
  }
}

}  // namespace sim::etcd
