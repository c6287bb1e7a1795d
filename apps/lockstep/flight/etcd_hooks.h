// apps/lockstep/flight/etcd_hooks.h: what the commands on incidents (apps/lib/flight/incident) need to know about etcd.
#pragma once

#include "apps/lib/flight/incident/replay_observer.h"

namespace lockstep {

flight::Wording etcd_wording();

}  // namespace lockstep
