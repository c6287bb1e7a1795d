// Defines the functions of lockstep::Member that block: founding, membership, upgrades, metrics and backups (lockstep/member.h).
#include <algorithm>
#include <chrono>
#include <csignal>
#include <future>
#include <thread>
#include <utility>

#include "apps/lib/client/call_check.h"
#include "apps/lib/client/part_file.h"
#include "apps/lib/hosting/daemon/embedded/embedded_member.h"
#include "core/api/cluster.pb.h"
#include "core/api/maintenance.pb.h"
#include "core/api/upgrade.pb.h"
#include "core/node/cluster/finalization.h"
#include "core/node/maintenance/snapshot_operation.h"
#include "core/service/crash/crashes.pb.h"
#include "lockstep/member.h"

namespace lockstep {

namespace {

constexpr Duration kPollInterval = std::chrono::milliseconds(100);

// These requests have no sessions. The client repeats one only if the member has not served it.
template <typename Response>
Result<Response> administer(detail::EmbeddedMember* member, std::string path, const google::protobuf::Message& request,
                            CallOptions options = {}) {  // NOLINT(performance-unnecessary-value-param): it is moved
  if (member == nullptr) return detail::member_moved_from();
  const auto promise = std::make_shared<std::promise<Result<std::string>>>();
  std::future<Result<std::string>> future = promise->get_future();
  const auto take = [promise](Result<std::string> bytes) { promise->set_value(std::move(bytes)); };
  std::optional<Error> refusal =
      member->caller().begin_call({service::ClientPool::Kind::once, std::move(path), request.SerializeAsString()}, std::move(options),
                                  {&Response::default_instance(), false, take});
  if (refusal) return std::move(*refusal);
  return detail::parse_response<Response>(future.get());
}

template <typename Response>
std::optional<Error> error_in(const Result<Response>& result) {
  return result ? std::nullopt : std::optional(result.error());
}

Result<etcdserverpb::MemberListResponse> list_members(detail::EmbeddedMember* member, CallOptions options) {
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  return administer<etcdserverpb::MemberListResponse>(member, "/etcdserverpb.Cluster/MemberList", request, std::move(options));
}

Result<UpgradeStatus> list_upgrades(detail::EmbeddedMember* member, CallOptions options) {
  UpgradeStatusRequest request;
  request.set_lists_members(true);
  return administer<UpgradeStatus>(member, "/lockstep.Upgrades/Status", request, std::move(options));
}

// A download has no default timeout, so it would wait for ever for a member that is not ready, or has no quorum. This read has one.
std::optional<Error> check_can_back_up(detail::EmbeddedMember* member, const CallOptions& options) {
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(!options.is_stale);
  std::optional<Error> error = error_in(administer<etcdserverpb::MemberListResponse>(member, "/etcdserverpb.Cluster/MemberList", request,
                                                                                     {.timeout = options.timeout, .stop = options.stop}));
  if (error && !options.is_stale && (error->code == Code::deadline_exceeded || error->code == Code::unavailable)) {
    error->message += "; to save this member's own state, which may lack acknowledged writes, set CallOptions::is_stale";
  }
  return error;
}

Error file_error(const base::Error& error) { return client::client_error(Code::internal, "cannot save the backup: " + error.detail); }

// While it exists, a write of this thread beyond `ulimit -f` fails, and its signal does not end the process.
class FileLimitGuard {
 public:
  FileLimitGuard() {
    sigemptyset(&signal_);
    sigaddset(&signal_, SIGXFSZ);
    ::pthread_sigmask(SIG_BLOCK, &signal_, &before_);
  }
  FileLimitGuard(const FileLimitGuard&) = delete;
  FileLimitGuard& operator=(const FileLimitGuard&) = delete;
  ~FileLimitGuard() {
    if (sigismember(&before_, SIGXFSZ) == 1) return;  // the program takes this signal itself
    constexpr timespec kNoWait{};
    ::sigtimedwait(&signal_, nullptr, &kNoWait);
    ::pthread_sigmask(SIG_UNBLOCK, &signal_, nullptr);
  }

 private:
  sigset_t signal_{};
  sigset_t before_{};
};

std::optional<Error> copy_backup(hosting::OpenStream& stream, PartFile& file) {
  const FileLimitGuard guard;
  for (etcdserverpb::SnapshotResponse part;;) {
    const hosting::OpenStream::Event event = stream.next(std::nullopt);
    if (event.kind == hosting::OpenStream::Event::Kind::end) return event.error;
    if (!part.ParseFromString(event.message)) return detail::invalid_response(part);
    if (const base::Status written = file.write(part.blob()); !written) return file_error(written.error());
  }
}

}  // namespace

std::optional<Error> Member::found_cluster() const {
  if (member_ == nullptr) return detail::member_moved_from();
  if (std::optional<Error> error = hosting::check_calling_thread()) return error;
  const hosting::Deadline deadline = hosting::deadline_after(member_->caller().default_timeout());
  std::string obstacle;
  for (;; std::this_thread::sleep_for(kPollInterval)) {
    const base::Status founded = member_->try_founding(deadline);
    if (founded) return std::nullopt;
    if (founded.error().code != base::Code::unavailable)
      return client::client_error(Code::failed_precondition, "nothing was founded: " + founded.error().detail);
    // The deadline cuts the last attempt short, so an earlier one has the better reason.
    const bool is_late = deadline && std::chrono::steady_clock::now() >= *deadline;
    if (!is_late || obstacle.empty()) obstacle = founded.error().detail;
    if (is_late) return client::client_error(Code::deadline_exceeded, "the cluster is not founded yet: " + obstacle);
  }
}

Result<std::vector<MemberInfo>> Member::members() const {
  const Result<etcdserverpb::MemberListResponse> list = list_members(member_.get(), {});
  if (!list) return list.error();
  std::vector<MemberInfo> infos;
  for (const etcdserverpb::Member& member : list->members()) infos.push_back(detail::info_of(member));
  return infos;
}

Result<MemberInfo> Member::add_member(const std::vector<std::string>& peer_urls, bool is_learner) const {
  etcdserverpb::MemberAddRequest request;
  request.mutable_peerurls()->Add(peer_urls.begin(), peer_urls.end());
  request.set_islearner(is_learner);
  const auto added = administer<etcdserverpb::MemberAddResponse>(member_.get(), "/etcdserverpb.Cluster/MemberAdd", request);
  if (!added) return added.error();
  return detail::info_of(added->member());
}

std::optional<Error> Member::promote_member(std::uint64_t id) const {
  etcdserverpb::MemberPromoteRequest request;
  request.set_id(id);
  return error_in(administer<etcdserverpb::MemberPromoteResponse>(member_.get(), "/etcdserverpb.Cluster/MemberPromote", request));
}

std::optional<Error> Member::remove_member(std::uint64_t id) const {
  etcdserverpb::MemberRemoveRequest request;
  request.set_id(id);
  return error_in(administer<etcdserverpb::MemberRemoveResponse>(member_.get(), "/etcdserverpb.Cluster/MemberRemove", request));
}

std::optional<Error> Member::transfer_leadership(std::uint64_t id) const {
  etcdserverpb::MoveLeaderRequest request;
  request.set_targetid(id);
  return error_in(administer<etcdserverpb::MoveLeaderResponse>(member_.get(), "/etcdserverpb.Maintenance/MoveLeader", request));
}

Result<UpgradeInfo> Member::upgrade_status() const {
  const Result<UpgradeStatus> status = list_upgrades(member_.get(), {});
  if (!status) return status.error();
  const UpgradeStatus& newest = node::newest_status(status->members());
  const auto waits = [](const MemberUpgrade& one) { return one.status().awaits_operator(); };
  return UpgradeInfo{.version = newest.version(),
                     .build_version = newest.supported_version(),
                     .feature_level = newest.level(),
                     .build_feature_level = newest.supported_level(),
                     .awaits_finalization = std::ranges::any_of(status->members(), waits),
                     .obstacle = node::obstacle_to_finalizing(status->members())};
}

// It repeats the request until the cluster has risen, because a member that restarts forgets it.
std::optional<Error> Member::finalize_upgrade() const {
  if (member_ == nullptr) return detail::member_moved_from();
  const hosting::Deadline deadline = hosting::deadline_after(member_->caller().default_timeout());
  const auto until_deadline = [&deadline] {
    return CallOptions{.timeout = deadline ? Duration(*deadline - std::chrono::steady_clock::now()) : Duration::max()};
  };
  const Result<UpgradeStatus> before = list_upgrades(member_.get(), until_deadline());
  if (!before) return before.error();
  const auto finalize = [&] {
    const FinalizeRequest request = node::finalize_request(*before);
    return error_in(administer<UpgradeStatus>(member_.get(), "/lockstep.Upgrades/Finalize", request, until_deadline()));
  };
  if (std::optional<Error> refusal = finalize()) return refusal;

  std::string advice = "see upgrade_status()";
  while (!deadline || std::chrono::steady_clock::now() < *deadline) {
    const Result<UpgradeStatus> status = list_upgrades(member_.get(), until_deadline());
    if (!status && status.error().code != Code::deadline_exceeded) return status.error();
    if (status && node::has_finalization_ended(before->members(), status->members())) return std::nullopt;
    if (const std::optional<Error> failure = finalize()) advice = "the last failure was: " + failure->message;
    std::this_thread::sleep_for(kPollInterval);
  }
  return client::client_error(Code::deadline_exceeded, "the cluster has not risen yet, but may still; " + advice);
}

Result<bool> Member::holds_work() const {
  const auto list = administer<ListCrashesResponse>(member_.get(), "/lockstep.Crashes/List", ListCrashesRequest());
  if (!list) return list.error();
  return std::ranges::any_of(list->unfinished(), [](const auto& work) { return work.kind().starts_with("held"); });
}

std::optional<Error> Member::release_work() const {
  return error_in(administer<CrashesResponse>(member_.get(), "/lockstep.Crashes/Release", ReleaseWorkRequest()));
}

Result<std::string> Member::metrics() const {
  if (member_ == nullptr) return detail::member_moved_from();
  if (std::optional<Error> error = hosting::check_calling_thread()) return std::move(*error);
  const auto promise = std::make_shared<std::promise<std::string>>();
  std::future<std::string> future = promise->get_future();
  const auto read = [promise](hosting::LoopCalls* calls) { promise->set_value(calls != nullptr ? calls->metrics() : std::string()); };
  if (!member_->caller().queue().post(read)) return hosting::member_stopped();

  const hosting::Deadline deadline = hosting::deadline_after(member_->caller().default_timeout());
  if (deadline && future.wait_until(*deadline) == std::future_status::timeout) {
    return client::client_error(Code::deadline_exceeded, "this member's loop does not respond; a handler or the disk may be stuck");
  }
  std::string text = future.get();
  if (text.empty())
    return client::client_error(Code::unavailable,
                                "this member has no metrics while it starts or repairs itself, and after it has stopped");
  return text;
}

std::optional<Error> Member::save_backup(const std::string& path, CallOptions options) const {
  if (member_ != nullptr && member_->is_in_own_directory(path)) {
    return client::bad_use("cannot save the backup in a directory of the member; choose another path than " + path);
  }
  if (std::optional<Error> error = check_can_back_up(member_.get(), options)) return error;
  service::StreamClient::Options download{.path = "/etcdserverpb.Maintenance/Snapshot", .can_resume = false};
  if (std::exchange(options.is_stale, false)) download.metadata.emplace_back(node::kAllowStaleMetadata, "true");

  base::Result<PartFile> file = PartFile::create(path);
  if (!file) return file_error(file.error());
  const auto stream = member_->caller().begin_stream(std::move(download), etcdserverpb::SnapshotRequest(), std::move(options),
                                                     {&etcdserverpb::SnapshotResponse::default_instance()});
  if (!stream) return stream.error();
  if (std::optional<Error> error = copy_backup(**stream, *file)) {
    (*stream)->cancel(*error);
    return error;
  }
  const base::Status finished = file->finish();
  return finished ? std::nullopt : std::optional(file_error(finished.error()));
}

}  // namespace lockstep
