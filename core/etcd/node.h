// core/etcd/node.h: makes the names of core/node usable without qualification in namespace etcd.
//
// lockstepd is a node, so nearly every file here uses them. Programs written against released versions also know them as `etcd::ErrorId`.
#pragma once

namespace node {}

namespace etcd {

using namespace node;

}  // namespace etcd
