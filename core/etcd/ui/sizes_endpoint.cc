#include "core/etcd/ui/sizes_endpoint.h"

#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/etcd/errors.h"
#include "core/etcd/request/callers.h"
#include "core/etcd/tracing/key_groups.h"
#include "core/node/gateway/gateway_response.h"
#include "core/node/ui/json_endpoint.h"
#include "core/rpc/base64.h"
#include "io/slice.h"

namespace etcd::inline lockstep_internal {
namespace {
constexpr std::uint64_t kKeysPerStep = 50;  // about 0.25 ms at the costs in io/budget.h
}

void SizesEndpoint::handle(rpc::HttpCall& call) {
  if (call.request().method != "GET") return call.respond(rpc::http_method_not_allowed("GET"));
  walks_.take(context_, queue_, walks_).start(call);
}

void SizesWalk::start(rpc::HttpCall& call) {
  call_ = &call;
  caller_.begin(call, std::nullopt);
  begin_ = call.request().parameter("prefix").value_or(std::string());
  end_ = end_of_group(begin_);
  if (begin_.empty()) begin_.assign(1, '\0');
  next_ = begin_;
  sizes_ = {};
  if (is_refused()) return;
  call.on_cancel(*this);
  queue_.add(*this);
}

bool SizesWalk::is_refused() {
  const std::expected<Access, ErrorId> access = context_.callers.access_without_waiting(caller_);
  const Refusal refused = access ? access->reads(begin_, end_) : access.error();
  if (refused) finish().respond(node::gateway_error(to_status(*refused)));
  return refused.has_value();
}

void SizesWalk::run_slice() {
  io::Slice slice = io::Slice::beside_others(context_.loop.budget());
  do {
    if (!read_some(slice)) return;
  } while (!slice.is_over());
  queue_.add(*this);
}

bool SizesWalk::read_some(const io::Slice& slice) {
  mvcc::Store& store = context_.machine.store();
  std::vector<mvcc::Found> seen;
  const std::optional<std::string> next =
      store.visit_slice({next_, end_}, store.current(), kKeysPerStep, [&seen](std::string_view key, const mvcc::KeyVersion& version) {
        seen.push_back({std::string(key), version});
        return true;
      });
  for (const mvcc::Found& one : seen) {
    if (&one != seen.data() && slice.is_over()) {  // each value may come from the device
      next_ = one.key;
      return true;
    }
    const base::Result<std::string_view> record = store.read(one.version);
    if (!record) {
      finish().respond(node::gateway_error(to_status(ErrorId::stopped)));
      context_.failure.on_read_failed(record.error());
      return false;
    }
    sizes_.add(one.key, record->size());
  }
  if (next) {
    next_ = *next;
    return true;
  }
  respond();
  return false;
}

void SizesWalk::respond() {
  if (is_refused()) return;  // permissions may have changed during the scan
  nlohmann::json page;
  page["keys"] = sizes_.total().keys;
  page["bytes"] = sizes_.total().bytes;
  nlohmann::json& groups = page["groups"] = nlohmann::json::array();
  for (const std::vector<GroupSizes::Group>& level : sizes_.finish()) {
    for (const GroupSizes::Group& group : level) {
      groups.push_back({{"name", rpc::base64_encode(group.name)}, {"keys", group.size.keys}, {"bytes", group.size.bytes}});
    }
  }
  finish().respond(node::json_page(page));
}

rpc::HttpCall& SizesWalk::finish() {
  rpc::HttpCall& call = *std::exchange(call_, nullptr);
  node::Sliced::unlink();
  sizes_ = {};
  pool_.give_back(*this);
  return call;
}

}  // namespace etcd
