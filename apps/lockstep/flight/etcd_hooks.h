// apps/lockstep/flight/etcd_hooks.h: what the commands on incidents (apps/flight/incident) need to know about etcd.
#pragma once

#include "apps/flight/incident/replay_observer.h"

namespace lockstep {

Wording etcd_wording();

}  // namespace lockstep
