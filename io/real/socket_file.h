// io/real/socket_file.h: the files of Unix sockets.
//
// The kernel leaves the file behind when the process dies, and no process can listen on that path until the file is removed.
#pragma once

#include <sys/types.h>

#include <string>

#include "core/base/result.h"
#include "io/real/descriptor.h"
#include "io/real/socket_address.h"

namespace io::real::inline lockstep_internal {

// The kernel accepts a socket path of at most 107 bytes, so a longer one is reached through a descriptor of its directory.
struct SocketPath {
  Descriptor directory;   // closed if the path is short
  SocketAddress address;  // valid while `directory` is open
};

// `action`, such as "connect", begins the text of an error. Requires: is_unix_socket(address).
base::Result<SocketPath> open_socket_path(const Address& address, const std::string& action);

// Owns the file of a listening socket.
class SocketFile {
 public:
  SocketFile() = default;                     // owns no file
  explicit SocketFile(const Address& bound);  // owns no file if the address is not a path
  SocketFile(SocketFile&& other) noexcept;
  SocketFile& operator=(SocketFile&& other) = delete;
  // Removes the file, unless another process has replaced it.
  ~SocketFile();
  void release() { path_.clear(); }  // the file stays

 private:
  std::string path_;  // empty: none
  dev_t device_ = 0;
  ino_t number_ = 0;
};

// Removes the socket file of a dead process, and returns whether there was one. Never removes a live socket or another kind of file.
bool remove_left_socket(const SocketAddress& place);

}  // namespace io::real
