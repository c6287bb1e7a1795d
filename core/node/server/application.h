// core/node/server/application.h: the interface between a node and what it replicates.
//
// etcd implements it (core/etcd/server), and so does core/service for a user's service.
#pragma once

#include <memory>
#include <string_view>

#include "core/base/result.h"
#include "core/node/config.h"
#include "core/node/request/running_application.h"
#include "core/node/state/machine.h"
#include "io/completion.h"

namespace node::inline lockstep_internal {

class PeerService;

class Application {
 public:
  virtual ~Application() = default;

  // Returns the application's name for log messages, such as "closing etcd server".
  virtual std::string_view name() const = 0;
  // Requires: validate() accepts these two.
  virtual const Config& config() const = 0;
  virtual const Tuning& tuning() const = 0;
  virtual Machine& machine() = 0;

  // Called first, before any file is opened.
  virtual void on_starting() = 0;
  // Registers the application's requests between members.
  virtual void add_to(PeerService& peers) = 0;
  // The files are open. An error means that this build may not run in the cluster that they describe.
  virtual base::Status check_opened() { return {}; }
  // The replica has started. Called once. The result is destroyed before the application, and before the parts.
  virtual std::unique_ptr<RunningApplication> run(const MemberParts& parts) = 0;
  // The last step of a graceful stop. If this returns true, `done` follows when the application's workers are idle.
  virtual bool wait_for_workers(io::Completion& /*done*/) { return false; }
};

}  // namespace node
