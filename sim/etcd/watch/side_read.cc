#include "sim/etcd/watch/side_read.h"

namespace sim::etcd::inline lockstep_internal {

void SideRead::ask(rpc::Channel& channel) {
  if (handle.is_open()) return;
  KvOperation get;
  get.kind = OperationKind::get;
  get.key = "k0";
  request_ = oracle_.send(client_, number_++, get);
  has_answer_ = false;
  channel.unary(request_.wire.path, request_.wire.bytes, {}, *this);
}

void SideRead::give_up(rpc::Channel& channel) {
  if (!handle.is_open()) return;
  channel.cancel(*this);
  on_status({rpc::StatusCode::unavailable, "the client went elsewhere"});
}

void SideRead::on_message(std::string_view message) {
  has_answer_ = true;
  oracle_.on_answer(request_, message);
}

void SideRead::on_status(const rpc::Status& status) {
  if (!has_answer_) oracle_.on_error(request_, status);
}

}  // namespace sim::etcd
