// What the lineage adds to the log and to peer requests. core/node/lineage/record_test.cc checks the names of its files.
#include <doctest/doctest.h>

#include <string>

#include "core/api/level.pb.h"
#include "core/node/command.h"
#include "core/node/lineage/claim.h"
#include "core/node/lineage/voter_poll.h"
#include "property_tests/compat/formats/golden.h"

namespace formats {

TEST_CASE("the lineage's command, claim and report are those of version 1") {
  lockstep::FeatureLevel request;
  request.set_level(11);
  request.mutable_lineage()->set_id(0xabcd);
  request.mutable_lineage()->set_origin(node::kEmptyOrigin);
  request.mutable_lineage()->set_previous(0x1234);
  const node::LineageClaim claim{base::MemberId(0xef), 0xabcd, 0x77, true, true};

  Pieces pieces("docs/formats/lineage.md, version 1");
  pieces.add("command", node::encode_command(node::kRaiseLevelCommand, request));
  pieces.add("claim", node::encode_claim(claim));
  pieces.add("report", node::encode_lineage_report({base::ClusterId(0xc1), claim.member}, claim.id));
  check_golden("lineage-v1.txt", pieces.text());

  request.set_level(23);
  request.set_resumed_at(1'800'000'000'000'000);
  Pieces resumed("docs/formats/lineage.md, from feature level 23 on");
  resumed.add("command", node::encode_command(node::kRaiseLevelCommand, request));
  check_golden("lineage-resumed-v1.txt", resumed.text());

  CHECK(node::decode_claim(Pieces::read(read_golden("lineage-v1.txt"))["claim"]) == claim);
}

}  // namespace formats
