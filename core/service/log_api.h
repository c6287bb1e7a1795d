// core/service/log_api.h: serves the committed log to administrators, so that `drive` can check a real cluster
// (docs/formats/service-history.md). The log holds every request, so a member serves it only with --enable-log-api.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/rpc/server.h"

namespace service {

struct CallContext;

inline constexpr std::string_view kReadLogPath = "/lockstep.Log/Read";

struct LogPage {
  std::string service;
  base::ClusterId cluster;
  std::string caller;                // the client's name, as handlers see it
  base::LogIndex first_retained;     // the member cannot serve older entries
  std::vector<base::Entry> entries;  // from the requested index; none if that is not retained or not applied yet
};

std::string encode_log_request(base::LogIndex first);
// nullopt: malformed.
std::optional<LogPage> decode_log_page(std::string_view bytes);

class LogApi final : private rpc::UnaryHandler {
 public:
  explicit LogApi(CallContext& context) : context_(context) {}
  void add_to(rpc::Server& server) { server.add_unary(kReadLogPath, *this); }

 private:
  void handle(rpc::UnaryCall& call, std::string_view request) override;

  CallContext& context_;
};

}  // namespace service
