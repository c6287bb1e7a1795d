#include "core/service/ui/ui.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "core/node/ui/health_facts.h"
#include "core/node/ui/json_endpoint.h"
#include "core/node/ui/ui_page.h"
#include "core/service/inspect/catalog.h"
#include "core/service/ui/rows_endpoint.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

// core/node/ui/assemble.py generates these from the files in this directory.
extern const std::string_view kUiPage;
extern const std::string_view kUiPolicy;

namespace {

std::string_view method_kind(const Method& method) {
  if (method.cursor) return "cursor";
  if (method.is_stream) return "live query";
  if (method.is_long) return "long read";
  if (method.may_wait) return method.is_write ? "write that may wait" : "read that may wait";
  return method.is_write ? "write" : "read";
}

class FiguresEndpoint final : public rpc::HttpHandler {
 public:
  FiguresEndpoint(const CallContext& context, bool shows_rows)
      : context_(context), catalog_(catalog_of(context.machine.schema())), shows_rows_(shows_rows) {}

  void handle(rpc::HttpCall& call) override {
    if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
    const lockstep::detail::Definition& definition = context_.machine.schema().definition();
    nlohmann::json page = node::health_facts(context_);
    page["service"] = definition.name;
    page["shows_rows"] = shows_rows_;
    nlohmann::json& methods = page["methods"] = nlohmann::json::array();
    for (const Method& method : definition.methods) {
      methods.push_back({{"name", method.name}, {"kind", method_kind(method)}, {"is_stream", method.is_stream}});
    }
    nlohmann::json& tables = page["tables"] = nlohmann::json::array();
    const Tables& stored = context_.machine.tables();
    for (TableId id = 0; id < stored.table_count(); ++id) {
      if (is_internal_table(stored.name(id))) continue;
      const TableKind kind = id < catalog_.size() ? catalog_[id].kind : TableKind::unknown;
      tables.push_back({{"name", stored.name(id)}, {"kind", to_text(kind)}, {"rows", stored.size(id)}});
    }
    context_.loop.budget().pay(io::Work::row_added, methods.size() + tables.size());
    call.respond(node::json_page(page));
  }

 private:
  const CallContext& context_;
  const std::vector<TableInfo> catalog_;
  const bool shows_rows_;
};

}  // namespace

void add_ui(node::ClientPort& port, CallContext& context, bool shows_rows) {
  port.add_monitoring("/ui", port.make<node::UiPage>(kUiPage, kUiPolicy));
  port.add_monitoring("/ui/figures", port.make<FiguresEndpoint>(context, shows_rows));
  if (shows_rows && context.config.has_json_gateway) port.server().add_http("/ui/rows", port.make<RowsEndpoint>(context));
}

}  // namespace service
