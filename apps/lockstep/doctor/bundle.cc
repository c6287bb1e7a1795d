#include "apps/lockstep/doctor/bundle.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>

#include "apps/lockstep/doctor/report.h"
#include "core/base/text.h"
#include "core/rpc/gzip.h"

namespace lockstep {

namespace {

// Addresses, paths, sizes and times. Any other flag may contain a secret, in this version or a later one.
constexpr std::string_view kHarmless[] = {
    "name",
    "data-dir",
    "wal-dir",
    "listen-client-urls",
    "listen-client-http-urls",
    "listen-metrics-urls",
    "listen-peer-urls",
    "advertise-client-urls",
    "initial-advertise-peer-urls",
    "initial-cluster",
    "initial-cluster-state",
    "initial-election-tick-advance",
    "force-new-cluster",
    "heartbeat-interval",
    "election-timeout",
    "snapshot-count",
    "max-snapshots",
    "max-wals",
    "quota-backend-bytes",
    "backend-batch-interval",
    "backend-batch-limit",
    "backend-bbolt-freelist-type",
    "auto-compaction-mode",
    "auto-compaction-retention",
    "compaction-batch-limit",
    "compaction-sleep-interval",
    "max-txn-ops",
    "max-request-bytes",
    "max-concurrent-streams",
    "max-learners",
    "memory-limit",
    "memory-mlock",
    "grpc-keepalive-min-time",
    "grpc-keepalive-interval",
    "grpc-keepalive-timeout",
    "socket-reuse-port",
    "socket-reuse-address",
    "strict-reconfig-check",
    "pre-vote",
    "client-cert-auth",
    "peer-client-cert-auth",
    "cert-file",
    "trusted-ca-file",
    "peer-cert-file",
    "peer-trusted-ca-file",
    "auto-tls",
    "peer-auto-tls",
    "tls-min-version",
    "tls-max-version",
    "cipher-suites",
    "log-level",
    "log-format",
    "log-outputs",
    "enable-pprof",
    "enable-grpc-gateway",
    "metrics",
    "corrupt-check-time",
    "compact-hash-check-time",
    "feature-gates",
    "warning-apply-duration",
    "warning-unary-request-duration",
    "bcrypt-cost",
    "unsafe-no-fsync",
    "config-file",
};

bool is_harmless(std::string_view name) { return std::find(std::begin(kHarmless), std::end(kHarmless), name) != std::end(kHarmless); }

std::unexpected<base::Error> bundle_error(const std::string& path) {
  const int error = errno;
  const std::string why = error == EEXIST ? "the file already exists; choose another name" : std::strerror(error);
  return base::fail(error == EEXIST ? base::Code::invalid : base::Code::io, path + ": " + why);
}

}  // namespace

std::string harmless_flags(const std::vector<std::string>& command_line) {
  std::string out;
  for (std::size_t i = 1; i < command_line.size(); ++i) {
    std::string_view word = command_line[i];
    if (!word.starts_with('-')) continue;  // a value or a stray argument
    word.remove_prefix(std::min(word.find_first_not_of('-'), word.size()));
    const std::size_t equals = word.find('=');
    const std::string_view name = word.substr(0, equals);
    std::string value = equals == std::string_view::npos ? "" : std::string(word.substr(equals));
    if (value.empty() && i + 1 < command_line.size() && !command_line[i + 1].starts_with('-')) value = "=" + command_line[i + 1];
    // Redact an unknown name too, because it may be a value that starts with a dash.
    const bool is_known = is_harmless(name);
    out.append("--").append(is_known ? name : "…").append(is_known ? value : "").append("\n");
  }
  return out;
}

std::vector<TarFile> bundle_of(const ClusterFacts& facts, const Findings& findings) {
  std::vector<TarFile> files;
  files.push_back({"report.txt", text_of(facts, findings, false)});
  files.push_back({"report.json", json_text(facts, findings)});
  for (const MemberFacts& member : facts.members) {
    if (!member.answer) continue;
    const std::string folder = base::hex(member.listed.id);
    if (!member.answer->metrics_page.empty()) files.push_back({folder + "/metrics.txt", member.answer->metrics_page});
    if (!member.answer->command_line.empty()) files.push_back({folder + "/flags.txt", harmless_flags(member.answer->command_line)});
  }
  return files;
}

base::Result<BundleFile> BundleFile::create(const std::string& path) {
  constexpr mode_t kOwnerOnly = 0600;
  io::real::Descriptor file(::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, kOwnerOnly));
  if (!file.is_open()) return bundle_error(path);
  return BundleFile(path, std::move(file));
}

BundleFile::~BundleFile() {
  if (file_.is_open()) ::unlink(path_.c_str());
}

base::Status BundleFile::write(const std::vector<TarFile>& files, std::int64_t time) {
  rpc::Gzip gzip;
  const std::string tar = tar_of(files, time);
  std::string_view bytes = gzip.pack({tar});
  while (!bytes.empty()) {
    const ssize_t written = ::write(file_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno == EINTR) continue;
    if (written <= 0) return bundle_error(path_);
    bytes.remove_prefix(static_cast<std::size_t>(written));
  }
  file_.reset();
  return {};
}

}  // namespace lockstep
