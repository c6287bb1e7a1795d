// apps/lockstep/flight/etcd_hooks.h: what the commands on incidents (apps/daemon/incident) need to know about etcd.
#pragma once

#include "apps/daemon/incident/replay_observer.h"

namespace lockstep {

Wording etcd_wording();

}  // namespace lockstep
