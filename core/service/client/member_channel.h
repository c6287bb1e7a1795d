// core/service/client/member_channel.h: a client's connection to one member, over the network or within the member's process.
#pragma once

#include <memory>
#include <string_view>

#include "core/rpc/client.h"

namespace service::inline lockstep_internal {

// Its functions and its rules are those of rpc::Channel.
class MemberChannel {
 public:
  virtual ~MemberChannel() = default;

  virtual bool is_connected() const = 0;
  virtual bool is_closed() const = 0;
  virtual void unary(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) = 0;
  // Opens a stream, and sends its only request.
  virtual void stream(std::string_view path, std::string_view request, const rpc::CallOptions& options, rpc::ClientCall& call) = 0;
  virtual void pause_receiving(rpc::ClientCall& call, bool is_paused) = 0;
  virtual void cancel(rpc::ClientCall& call) = 0;
};

// Connects to a member that has no address.
class Connector {
 public:
  virtual std::unique_ptr<MemberChannel> connect(rpc::ChannelListener& listener) = 0;

 protected:
  ~Connector() = default;
};

}  // namespace service
