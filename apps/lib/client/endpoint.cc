#include "apps/lib/client/endpoint.h"

#include <filesystem>
#include <string>
#include <system_error>
#include <utility>

#include "io/address.h"
#include "io/real/data_directory.h"

namespace lockstep {

namespace {

std::optional<io::Address> admin_socket_at(std::string_view text) {
  const std::filesystem::path path(text);
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::status(path, error);
  const bool is_socket = std::filesystem::is_socket(status) || path.filename() == io::real::kAdminSocketName;
  const bool is_path = is_socket || std::filesystem::is_directory(status) || text.starts_with('/') || text.starts_with('.');
  if (!is_path) return std::nullopt;
  const std::string socket = (is_socket ? path : path / io::real::kAdminSocketName).string();
  return io::Address{socket.contains('/') ? socket : "./" + socket, 0};
}

}  // namespace

std::optional<io::Address> parse_address(std::string_view text, bool wants_tls) {
  constexpr std::string_view kSecure = "https://";
  constexpr std::string_view kPlain = "http://";
  constexpr std::string_view kSecureSocket = "unixs://";
  constexpr std::string_view kSocket = "unix://";
  if (text.starts_with(kSocket) || text.starts_with(kSecureSocket)) {
    const bool is_secure_socket = text.starts_with(kSecureSocket);
    const std::string path(text.substr(is_secure_socket ? kSecureSocket.size() : kSocket.size()));
    if (path.empty()) return std::nullopt;
    return io::Address{path.find('/') == std::string::npos ? "./" + path : path, 0,
                       is_secure_socket || wants_tls ? io::Security::clients : io::Security::none};
  }
  if (text.starts_with('/') || text.starts_with('.')) return admin_socket_at(text);
  const std::string_view whole = text;
  const bool is_secure = text.starts_with(kSecure) || (wants_tls && !text.starts_with(kPlain));
  text.remove_prefix(text.starts_with(kSecure) ? kSecure.size() : text.starts_with(kPlain) ? kPlain.size() : 0);
  if (text.ends_with('/')) text.remove_suffix(1);
  base::Result<io::Address> address = io::parse_address(text);
  if (address && is_secure) address->security = io::Security::clients;
  if (!address) return whole.contains("://") ? std::nullopt : admin_socket_at(whole);
  if (address->host.empty() || address->port == 0) return std::nullopt;
  return std::move(*address);
}

}  // namespace lockstep
