// core/service/recovery/edit_service.h: the gRPC service lockstep.Edits, with which an administrator repairs rows.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/node/pool.h"
#include "core/node/request/linearizable_read.h"
#include "core/node/request/write_operation.h"
#include "core/service/evolution/edits.pb.h"
#include "core/service/recovery/admin_handler.h"

namespace service::inline lockstep_internal {

class EditService {
 public:
  EditService(CallContext& context, bool is_enabled) : context_(context), is_enabled_(is_enabled) {}

  void add_to(rpc::Server& server);

 private:
  class RowRead final : private node::LinearizableRead {
   public:
    explicit RowRead(EditService& service) : LinearizableRead(service.context_), service_(service) {}
    void start(rpc::UnaryCall& call, const lockstep::ReadRowRequest& request);

   private:
    void answer(rpc::UnaryCall& call) override;
    void abandoned() override { service_.reads_.give_back(*this); }

    EditService& service_;
    lockstep::ReadRowRequest request_;
  };

  void read(rpc::UnaryCall& call, const lockstep::ReadRowRequest& request);
  void apply(rpc::UnaryCall& call, const lockstep::EditRequest& request);
  std::optional<rpc::Status> refusal(std::uint64_t schema_hash) const;
  std::string fault_in(const lockstep::EditRequest& request) const;

  CallContext& context_;
  const bool is_enabled_;
  node::Pool<RowRead> reads_;
  node::Pool<node::WriteOperation> writes_;
  AdminHandler<EditService, lockstep::ReadRowRequest> read_{context_, *this, &EditService::read};
  AdminHandler<EditService, lockstep::EditRequest> apply_{context_, *this, &EditService::apply};
};

}  // namespace service
