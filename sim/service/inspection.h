// sim/service/inspection.h: opens the store of a stopped member, and compares its rows with the reference's.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "io/sim/node.h"
#include "sim/oracles/left_store.h"
#include "sim/service/oracle.h"
#include "sim/service/rows.h"
#include "sim/tenant.h"
#include "sim/verdict.h"

namespace sim::service {

// Reports ready to the host once it has checked the rows.
class Inspection final : public io::sim::Program, private sqlite::RowVisitor, private LeftStoreListener {
 public:
  static constexpr std::string_view kName = "store";

  Inspection(io::sim::Node& node, const ServiceOracle& oracle, Findings& findings, MemberHost& host)
      : member_(node.name()), oracle_(oracle), findings_(findings), host_(host), store_(node.world(), *this, *this) {}

 private:
  void on_row(const sqlite::RowView& row) override;
  void on_store_read(base::Status status) override;
  // Empty if the rows are the reference's.
  std::string difference() const;

  const std::string member_;
  const ServiceOracle& oracle_;
  Findings& findings_;
  MemberHost& host_;
  Tables rows_;
  std::map<std::pair<std::string, std::string>, int> row_counts_;  // including garbage
  bool has_malformed_row_ = false;
  LeftStore store_;
};

}  // namespace sim::service
