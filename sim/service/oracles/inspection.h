// sim/service/oracles/inspection.h: opens the store of a stopped member, and compares its rows with the reference's.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/service/state/header.h"
#include "io/sim/node.h"
#include "sim/oracles/left_store.h"
#include "sim/service/model/rows.h"
#include "sim/service/oracles/oracle.h"
#include "sim/system_under_test.h"
#include "sim/verdict.h"

namespace sim::service::inline lockstep_internal {

// Collects the rows of a store or a backup. As in the reference, rows of sessions have no values.
class StoredTables final : public sqlite::RowVisitor {
 public:
  void on_row(const sqlite::RowView& row) override;

  Tables rows() const;
  const std::optional<::service::Header>& header() const { return header_; }
  // Returns the end of a sentence about the store; empty if it has exactly these rows, and no more superseded ones than the
  // format allows.
  std::string difference(const Definition& definition, const Tables& expected) const;

 private:
  struct Row {
    std::string table;
    std::string key;
    std::string value;
  };
  // Returns false if the row is no tombstone.
  bool apply_tombstone(const Row& tombstone);

  std::map<std::uint64_t, Row> rows_;  // by ID, including garbage
  std::optional<::service::Header> header_;
  bool has_malformed_row_ = false;
};

// Reports ready to the host once it has checked the rows.
class Inspection final : public io::sim::Program {
 public:
  static constexpr std::string_view kName = "store";

  Inspection(io::sim::Node& node, const ServiceOracle& oracle, Findings& findings, MemberHost& host)
      : member_(node.name()),
        oracle_(oracle),
        findings_(findings),
        host_(host),
        store_(node.world(), tables_, io::call_to<&Inspection::on_store_read>(this)) {}

 private:
  void on_store_read(base::Status status);
  // Returns an empty string if the rows equal those of the reference.
  std::string difference() const;

  const std::string member_;
  const ServiceOracle& oracle_;
  Findings& findings_;
  MemberHost& host_;
  StoredTables tables_;
  LeftStore store_;
};

}  // namespace sim::service
