// core/peer/connection_log.h: log lines about peer connections, with the texts and fields of etcd.
//
// Container entry scripts and alert rules match these lines.
#pragma once

#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/peer/hello.h"
#include "io/observer.h"

namespace peer::inline lockstep_internal {

// The peer has accepted this member's control connection.
inline void log_connected(io::Observer& observer, const Hello& hello) {
  const std::string peer = base::to_text(hello.to);
  observer.log(io::Level::info, "peer became active", {{"peer-id", peer}});
  observer.log(io::Level::info, "established TCP streaming connection with remote peer",
               {{"stream-writer-type", "stream Message"}, {"local-member-id", base::to_text(hello.from)}, {"remote-peer-id", peer}});
}

// Logs that the connection to a peer has ended.
inline void log_disconnected(io::Observer& observer, const Hello& hello, std::string_view error) {
  const std::string peer = base::to_text(hello.to);
  observer.log(io::Level::warn, "lost TCP streaming connection with remote peer",
               {{"stream-writer-type", "stream Message"},
                {"local-member-id", base::to_text(hello.from)},
                {"remote-peer-id", peer},
                {"error", error}});
  observer.log(io::Level::warn, "peer became inactive (message send to peer failed)", {{"peer-id", peer}, {"error", error}});
}

inline void log_send_buffer_full(io::Observer& observer, const Hello& hello) {
  observer.log(io::Level::warn, "dropped internal Raft message since sending buffer is full",
               {{"local-member-id", base::to_text(hello.from)}, {"remote-peer-id", base::to_text(hello.to)}, {"remote-peer-active", true}});
}

// A connection of this member has failed with `error`. Logs only the peer's refusal of another cluster (refusal() in hello.h).
inline void log_if_other_cluster(io::Observer& observer, const Hello& hello, std::string_view error) {
  constexpr std::string_view kMismatch = "cluster ID mismatch";
  if (!error.starts_with(kMismatch)) return;
  observer.log(io::Level::warn, "request sent was ignored by remote peer due to cluster ID mismatch",
               {{"remote-peer-id", base::to_text(hello.to)},
                {"local-member-id", base::to_text(hello.from)},
                {"local-member-cluster-id", base::to_text(hello.cluster)},
                {"error", kMismatch}});
}

// This member has refused a connection. Entry scripts delete the data directory when they read "ID mismatch", so that line requires a
// caller that is a known member.
inline void log_if_misdirected(io::Observer& observer, const Hello& hello, const Identity& identity, bool is_member) {
  if (hello.version != kProtocolVersion) return;
  const std::string self = base::to_text(identity.self);
  if (hello.cluster != identity.cluster) {
    observer.log(io::Level::warn, "request cluster ID mismatch",
                 {{"local-member-id", self},
                  {"local-member-cluster-id", base::to_text(identity.cluster)},
                  {"remote-peer-server-name", base::to_text(hello.from)},
                  {"remote-peer-cluster-id", base::to_text(hello.cluster)}});
  } else if (hello.to != identity.self && hello.from != identity.self && is_member) {
    observer.log(io::Level::warn, "ignored streaming request; ID mismatch",
                 {{"local-member-id", self},
                  {"remote-peer-id-header", base::to_text(hello.to)},
                  {"remote-peer-id-from", base::to_text(hello.from)},
                  {"cluster-id", base::to_text(identity.cluster)}});
  }
}

}  // namespace peer
