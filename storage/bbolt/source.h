// storage/bbolt/source.h: the interface for reading the bytes of a bbolt file, which may extend past its last page.
#pragma once

#include "core/base/source.h"

namespace bbolt::inline lockstep_internal {

using base::MemorySource;
using base::Source;

}  // namespace bbolt
