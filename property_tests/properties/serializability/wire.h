// property_tests/properties/serializability/wire.h: a tiny history as the one that a recorder would have written.
#pragma once

#include "property_tests/properties/serializability/tiny.h"
#include "sim/etcd/history/history.h"

namespace tiny {

sim::etcd::History to_wire(const History& history);

}  // namespace tiny
