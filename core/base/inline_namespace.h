// core/base/inline_namespace.h: puts our top-level namespaces into one inline namespace, so that our symbols cannot clash with a user's.
//
// The compiler includes this file before any other (`-include`). A later `namespace raft { ... }` then extends the namespace declared
// here, so the source says `raft::Raft` while the linker sees `lockstep_internal::raft::Raft`.
//
// Our own sources get it, and so do programs that use the low-level headers. A service that includes only <lockstep/*.h> must not get
// it, because its own `namespace raft` would become ours. So those headers never name one of these namespaces.
#pragma once

#ifdef __cplusplus  // pkg-config gives the flag to a project's C files too

inline namespace lockstep_internal {

// The namespaces of the installed low-level headers.
namespace base {}
namespace etcd {}
namespace io {}
namespace node {}
namespace peer {}
namespace raft {}
namespace replica {}
namespace rpc {}
namespace runs {}
namespace sim {}
namespace sqlite {}
namespace wal {}

// No released header has these, so a program may use their names for its own variables and functions.
#ifdef LOCKSTEP_OWN_SOURCE
namespace archive {}
namespace bbolt {}
namespace client {}
namespace flight {}
namespace mvcc {}
namespace service {}
namespace shell {}
namespace simulation {}
#endif

}  // namespace lockstep_internal

#endif
