#include "core/etcd/standby/silence_check.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/api/watch.pb.h"
#include "core/base/url.h"
#include "core/etcd/standby/change_stream.h"
#include "io/address.h"

namespace etcd {
namespace {
constexpr base::Duration kSilenceTimeout = std::chrono::seconds(1);
}

SilenceCheck::SilenceCheck(Session& session)
    : session_(session),
      promotion_(session.transition(session.state().phase() == standby::WAITING ? standby::PROMOTED : standby::FORCING)) {
  if (session.state().skips_wait()) {
    finish({});
    return;
  }
  std::vector<io::Address> addresses = session.context.config.standby.source;
  for (const base::Url& url : base::parse_urls(session.state().report().source_urls()).value_or(std::vector<base::Url>())) {
    const io::Address address{url.host, url.port, url.scheme == "https" ? io::Security::upstream : io::Security::none};
    if (url.scheme.starts_with("http") && std::find(addresses.begin(), addresses.end(), address) == addresses.end())
      addresses.push_back(address);
  }
  for (const io::Address& address : addresses) probe(address);
}

// An address may lead to another cluster by now, such as the standby. A watch returns the cluster ID, even without a login or a leader.
void SilenceCheck::probe(const io::Address& address) {
  Connection& connection = session_.connect(address, {.connect_timeout = kSilenceTimeout}, nullptr);
  const auto decide = [this, &connection, url = io::to_url(address)](bool responds) {
    if (connection.is_closed()) return;
    connection.close();
    if (responds) return finish(url);
    if (++silent_count_ == probes_.size()) finish({});
  };
  Connection::Stream& watch = probes_.emplace_back();
  watch.on_data = [this, decide](std::string_view message) {
    etcdserverpb::WatchResponse response;
    const std::uint64_t cluster = node::parse(response, message) ? response.header().cluster_id() : 0;
    decide(cluster == 0 || cluster == session_.state().report().source_cluster());
  };
  watch.on_end = [&connection, decide](const rpc::Status& /*status*/) { decide(connection.is_connected()); };
  session_.after(2 * kSilenceTimeout, [&connection, decide] { decide(connection.is_connected()); });
  etcdserverpb::WatchRequest request;
  request.mutable_create_request()->set_key(std::string(1, '\0'));
  connection.open(watch, kWatchPath, request);
}

void SilenceCheck::finish(const std::string& responding) {
  if (std::exchange(is_finished_, true)) return;
  const Then end = [this] { session_.end({}); };
  if (!responding.empty() && responding == session_.state().report().responding()) return end();
  session_.report.set_responding(responding);
  session_.propose(responding.empty() ? promotion_ : standby::Step(), end);
}

}  // namespace etcd
