// core/etcd/server/background_tasks.h: creates the tasks listed in background_tasks.inc, and forwards events to them.
#pragma once

#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/etcd/request/background_task.h"
#include "core/etcd/request/service_context.h"

namespace etcd {

// Each method calls the one of that name on every task (background_task.h).
class BackgroundTasks {
 public:
  explicit BackgroundTasks(ServiceContext& context);
  void start();
  void on_leader(base::MemberId leader);
  void on_group();
  void stop();

 private:
  std::vector<std::unique_ptr<BackgroundTask>> tasks_;
};

}  // namespace etcd
