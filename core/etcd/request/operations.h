// core/etcd/request/operations.h: the node's base classes for handlers and operations, with etcd's context.
#pragma once

#include "core/etcd/request/service_context.h"
#include "core/node/request/linearizable_read.h"
#include "core/node/request/log_write.h"
#include "core/node/request/typed_handler.h"

namespace etcd::inline lockstep_internal {

template <typename Request>
class TypedHandler : public node::TypedHandler<Request> {
 public:
  explicit TypedHandler(ServiceContext& context) : node::TypedHandler<Request>(context), context_(context) {}

 protected:
  ~TypedHandler() = default;
  ServiceContext& context_;
};

class LogWrite : public node::LogWrite {
 protected:
  explicit LogWrite(ServiceContext& context) : node::LogWrite(context), context_(context) {}
  ~LogWrite() = default;
  ServiceContext& context_;
};

class ReadIndexWait : public node::ReadIndexWait {
 protected:
  explicit ReadIndexWait(ServiceContext& context) : node::ReadIndexWait(context), context_(context) {}
  ~ReadIndexWait() = default;
  ServiceContext& context_;
};

class LinearizableRead : public node::LinearizableRead {
 protected:
  explicit LinearizableRead(ServiceContext& context) : node::LinearizableRead(context), context_(context) {}
  ~LinearizableRead() = default;
  ServiceContext& context_;
};

}  // namespace etcd
