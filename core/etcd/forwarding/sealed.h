// core/etcd/forwarding/sealed.h: core/peer/sealed.h in the namespace etcd.
#pragma once

#include "core/peer/sealed.h"

namespace etcd {

using peer::seal;
using peer::unseal;

}  // namespace etcd
