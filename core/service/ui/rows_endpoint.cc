#include "core/service/ui/rows_endpoint.h"

#include <algorithm>
#include <utility>

#include "core/base/release.h"
#include "core/node/gateway/gateway_caller.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/gateway/standard_json.h"
#include "core/node/ui/json_endpoint.h"
#include "core/rpc/base64.h"
#include "core/service/inspect/key_prefix.h"
#include "core/service/inspect/row_json.h"
#include "io/slice.h"
#include "io/work_list.h"

namespace service::inline lockstep_internal {

namespace {

static_assert(Limits().small_row_bytes_max <= node::kStandardJsonOnLoopBytes);

constexpr std::size_t kRowsPageBytes = 64U << 10U;  // a page ends with the row that exceeds this
constexpr std::size_t kRowsQueryBytesMax = 8U << 10U;
constexpr std::size_t kJsonBytesPerPiece = 64;  // protobuf takes about as long to print them as to parse a kilobyte

rpc::HttpResponse rows_error(rpc::StatusCode code, std::string_view text) { return node::gateway_error(failure(code, text)); }

}  // namespace

std::optional<rpc::Status> RowsEndpoint::check_access(const rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  // A browser sends this header with a GET only to another origin.
  if (request.header("origin")) return failure(rpc::StatusCode::permission_denied, "only this member's own /ui may read rows");
  node::GatewayCaller caller;
  caller.begin(call, std::nullopt, {.is_standard = true, .passes_certificates = true});
  const std::optional<node::ErrorId> refused = context_.callers.refused_as_admin(caller);
  if (!refused) return std::nullopt;
  return failure(node::to_status(*refused).code,
                 "only the clients in --admin-names may read rows, and those on admin.sock in the member's data directory");
}

void RowsEndpoint::handle(rpc::HttpCall& call) {
  const rpc::HttpRequest& request = call.request();
  if (request.method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  if (const std::optional<rpc::Status> refused = check_access(call)) return call.respond(node::gateway_error(*refused));
  if (request.query.size() > kRowsQueryBytesMax)
    return call.respond(rows_error(rpc::StatusCode::invalid_argument, "the prefix is too long"));

  const std::string name = request.parameter("table").value_or("");
  if (is_internal_table(name) || !context_.machine.tables().find(name)) {
    return call.respond(rows_error(rpc::StatusCode::not_found, "there is no such table; /ui/figures lists the tables"));
  }
  const TableInfo* const known = find_table(catalog_, name);
  TableInfo table = known != nullptr ? *known : TableInfo{name};
  base::Result<lockstep::detail::KeyRange> range = parse_key_prefix(table, request.parameter("prefix").value_or(""));
  if (!range) return call.respond(rows_error(rpc::StatusCode::invalid_argument, range.error().detail));
  const std::optional<std::string> from = rpc::base64_decode(request.parameter("from").value_or(""));
  if (!from) return call.respond(rows_error(rpc::StatusCode::invalid_argument, "`from` must be the `next` of an earlier response"));
  range->first = std::max(range->first, *from);
  context_.loop.budget().pay(io::Work::piece_parsed, 1 + request.query.size() / kJsonBytesPerPiece);
  pages_.take(context_, pages_).start(call, std::move(table), std::move(*range));
}

void RowsPage::start(rpc::HttpCall& call, TableInfo table, lockstep::detail::KeyRange range) {
  call_ = &call;
  table_ = std::move(table);
  rest_ = std::move(range);
  row_count_ = 0;
  call.on_cancel(*this);
  context_.slices.add(*this);
}

void RowsPage::run_slice() {
  if (context_.is_stopped) return finish().respond(node::gateway_error(status_of(node::ErrorId::stopped)));
  // A snapshot may have replaced the store since the last slice, and with it the tables that this build lacks.
  const Tables& tables = context_.machine.tables();
  const std::optional<TableId> table = tables.find(table_.name);
  if (!table) return respond(std::nullopt);
  const io::Slice slice = io::Slice::beside_others(context_.loop.budget());
  do {
    const std::optional<std::string> key = tables.seek(*table, rest_.first, lockstep::detail::Seek::at_or_after);
    if (!key || !is_within(rest_, *key)) return respond(std::nullopt);
    if (row_count_ == kRowsMax || rows_.size() >= kRowsPageBytes) return respond(key);
    rest_.first = *key;
    if (const base::Status added = add_row(*table, rest_.first); !added) {
      finish().respond(node::gateway_error(status_of(node::ErrorId::stopped)));
      return context_.failure.on_read_failed(added.error());
    }
    rest_.first.push_back('\0');
  } while (!slice.is_over());
  context_.slices.add(*this);
}

base::Status RowsPage::add_row(TableId table, const std::string& key) {
  std::string members;  // each begins with a comma
  if (key.size() > kKeyBytesMax) members = ",\"key_bytes\":" + std::to_string(key.size());
  else append_json_member(members, "key", table_.key, key);
  if (const std::optional<std::size_t> size = context_.machine.tables().size_if_large(table, key)) {
    members += ",\"row_bytes\":" + std::to_string(*size);
  } else {
    const base::Result<std::optional<std::string_view>> value = context_.machine.row(table, key);
    if (!value) return base::fail(value.error());
    append_json_member(members, "value", table_.value, value->value_or(""));
  }
  io::Budget& budget = context_.loop.budget();
  budget.pay(io::Work::piece_parsed, 2 + members.size() / kJsonBytesPerPiece);
  budget.pay(io::Work::kilobyte, key.size() / 1024);
  rows_.append(row_count_++ == 0 ? "{" : ",{").append(members.erase(0, 1)).append("}");
  return {};
}

void RowsPage::respond(std::optional<std::string_view> next_key) {
  std::string body = "{\"rows\":[" + rows_ + "]";
  append_json_member(body, "now", lockstep::detail::shape_of<lockstep::Time>(), lockstep::detail::encode(context_.machine.header().now));
  if (next_key) {
    // The shortest prefix of the next key that is behind the last row keeps the URL short.
    const auto differs = std::mismatch(next_key->begin(), next_key->end(), rest_.first.begin(), rest_.first.end()).first;
    const std::string_view from = next_key->substr(0, static_cast<std::size_t>(differs - next_key->begin()) + 1);
    body += from.size() <= kKeyBytesMax ? R"(,"next":")" + rpc::base64_encode(from) + "\"" : R"(,"is_cut":true)";
  }
  finish().respond(node::json_text_page(body + "}"));
}

rpc::HttpCall& RowsPage::finish() {
  rpc::HttpCall& call = *std::exchange(call_, nullptr);
  node::Sliced::unlink();
  base::release(rows_);
  base::release(rest_.first);
  pool_.give_back(*this);
  return call;
}

}  // namespace service
