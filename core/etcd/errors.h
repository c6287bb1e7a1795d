// core/etcd/errors.h: forwards to core/node/errors.h, for programs written against released versions.
#pragma once

#include "core/etcd/node.h"
#include "core/node/errors.h"
