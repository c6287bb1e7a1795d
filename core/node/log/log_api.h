// core/node/log/log_api.h: serves the committed log to administrators, for the archive (core/archive) and for a service's `drive`.
//
// The log holds every request, so a member serves it only with --enable-log-api. Clients poll, and the member keeps nothing for them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/log.pb.h"
#include "core/base/ids.h"
#include "core/base/log_entry.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/node/request/typed_handler.h"

namespace node::inline lockstep_internal {

// FollowRequest -> FollowResponse (core/api/log.proto)
inline constexpr std::string_view kFollowLogPath = "/lockstep.Log/Follow";
// As Maintenance/Snapshot, but the blobs are the whole store in the format of a Raft snapshot (docs/formats/snapshot.md).
inline constexpr std::string_view kLogBasePath = "/lockstep.Log/Base";
// The command `drive` reads the log through this method (docs/formats/service-history.md).
inline constexpr std::string_view kReadLogPath = "/lockstep.Log/Read";

// FollowResponse::previous_hash. It is not 0.
std::uint64_t entry_hash(base::Term term, std::string_view data);
// AppliedState::hash
std::string hash_bytes(const base::Hash128& hash);

struct LogPage {
  std::string service;
  base::ClusterId cluster;
  std::string caller;                // the client's name, as handlers see it
  base::LogIndex first_retained;     // the member cannot serve older entries
  std::vector<base::Entry> entries;  // from the requested index; none if that is not retained or not applied yet
};

std::string encode_log_request(base::LogIndex first);
// Returns nullopt if the bytes are malformed.
std::optional<LogPage> decode_log_page(std::string_view bytes);

class LogApi final : private rpc::UnaryHandler {
 public:
  // `application` is Application::name().
  LogApi(Context& context, StoreReaderPool& reader_pool, std::string_view application);
  void add_to(rpc::Server& server);

 private:
  class WaitingFollow final : private LinearizableRead {
   public:
    explicit WaitingFollow(LogApi& api) : LinearizableRead(api.context_), api_(api) {}
    void start(rpc::UnaryCall& call, base::LogIndex first);

   private:
    void answer(rpc::UnaryCall& call) override;
    void abandoned() override { api_.waiting_.give_back(*this); }

    LogApi& api_;
    base::LogIndex first_;
  };

  class Follow final : public TypedHandler<lockstep::records::FollowRequest> {
   public:
    explicit Follow(LogApi& api) : TypedHandler(api.context_), api_(api) {}

   private:
    void serve(rpc::UnaryCall& call, lockstep::records::FollowRequest& request) override;
    For who_may_call(const lockstep::records::FollowRequest& /*request*/) const override { return For::admins; }
    bool is_for_learners(const lockstep::records::FollowRequest& /*request*/) const override { return true; }

    LogApi& api_;
  };

  // These functions serve the method kReadLogPath.
  void handle(rpc::UnaryCall& call, std::string_view request) override;
  void respond(rpc::UnaryCall& call, base::LogIndex first);
  void add_entries(base::LogIndex first, lockstep::records::FollowResponse& response);
  std::string software() const;

  Context& context_;
  const std::string application_;
  SliceQueue slices_;
  Pool<WaitingFollow> waiting_;
  Follow follow_{*this};
  SnapshotHandler base_;
};

}  // namespace node
