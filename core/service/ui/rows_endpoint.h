// core/service/ui/rows_endpoint.h: /ui/rows?table=…&prefix=…&from=… returns one page of a table's rows, from this member's own state.
//
//   {"rows":[{"key":…,"value":…},…],"now":"12.500s","next":"BASE64"}
//
// `now` is cluster time, and `next` is the `from` of the following page. It runs no handler, and never shows an internal table. A page is
// read in slices, so its rows may be of different states. Of a large key or row it has only the size, and such a row is not even read.
//
// The caller must be an administrator. A browser presents its certificate for every page, so no page of another origin gets rows, whatever
// --cors says.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/node/pool.h"
#include "core/node/request/slice_queue.h"
#include "core/rpc/http.h"
#include "core/service/inspect/catalog.h"
#include "core/service/request/call_context.h"
#include "lockstep/scan.h"

namespace service::inline lockstep_internal {

// One request. States: idle -> reading (any number of turns) -> idle.
class RowsPage final : private node::Sliced, private rpc::CallCancelled {
 public:
  static constexpr std::size_t kRowsMax = 50;
  static constexpr std::size_t kKeyBytesMax = 1024;

  RowsPage(CallContext& context, node::Pool<RowsPage>& pool) : context_(context), pool_(pool) {}
  void start(rpc::HttpCall& call, TableInfo table, lockstep::detail::KeyRange range);

 private:
  void run_slice() override;
  std::uint64_t connection() const override { return call_->connection(); }
  void on_cancelled() override { finish(); }
  base::Status add_row(TableId table, const std::string& key);
  void respond(std::optional<std::string_view> next_key);
  rpc::HttpCall& finish();  // returns this object to the pool; the caller must respond to the call

  CallContext& context_;
  node::Pool<RowsPage>& pool_;
  rpc::HttpCall* call_ = nullptr;  // null while idle
  TableInfo table_;
  lockstep::detail::KeyRange rest_;  // the keys that are not yet in `rows_`
  std::string rows_;                 // JSON objects, separated by commas
  std::size_t row_count_ = 0;
};

class RowsEndpoint final : public rpc::HttpHandler {
 public:
  explicit RowsEndpoint(CallContext& context) : context_(context), catalog_(catalog_of(context.machine.schema())) {}
  void handle(rpc::HttpCall& call) override;

 private:
  std::optional<rpc::Status> check_access(const rpc::HttpCall& call);

  CallContext& context_;
  const std::vector<TableInfo> catalog_;
  node::Pool<RowsPage> pages_;
};

}  // namespace service
