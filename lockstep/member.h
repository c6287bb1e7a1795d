// lockstep/member.h: runs a member inside your own program, which keeps its main(), its servers, its flags and its log.
//
//   lockstep::Result<lockstep::Member> member = lockstep::start<Counters>({.settings = {{"name", "m0"}, {"data-dir", "m0"}}});
//   if (!member) return report(member.error());
//   std::future<lockstep::Result<Total>> total = member->call<Total>("Add", request);
//
// A process may have any number of members. Any thread may use one, but no handler may. docs/service/embedding.md is the guide.
//
// A member installs no signal handler, takes no setting from the environment, and changes no limit and no setting of SQLite, protobuf
// or the allocator. It cannot avoid this:
//
// - It adds a VFS named "lockstep" to SQLite, and initializes SQLite and OpenSSL. Do not shut them down. If a member is the first user of
//   OpenSSL, that library frees nothing at exit.
// - SQLite's heap limit and automatic extensions apply to the member's connections too. start() refuses SQLITE_CONFIG_SINGLETHREAD.
// - start() opens /dev/null in place of a standard stream that is closed, so that no file of the member takes that descriptor.
// - A failed assertion aborts the process, and so does a handler that crashes. A service that uses a table in its constructor ends the
//   process with the exit code 2.
// - If the system has no thread or descriptor for the member's own work, the member logs that and waits. start() and stop() wait too.
// - Protobuf logs each request from the network that has a string which is not UTF-8, unless you install a log handler.
// - The settings `enable-pprof` and `memory-mlock` concern the whole process, as they do in a daemon.
//
// The child of a fork() must not use a member, but may destroy it. Until it calls exec() or ends, it holds the member's connections, and
// after a crash of its parent also the ports and the directory.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include <google/protobuf/message.h>

#include "lockstep/result.h"
#include "lockstep/service.h"
#include "lockstep/stream.h"

namespace lockstep {

// One member of the cluster.
struct MemberInfo {
  std::uint64_t id = 0;
  std::string name;  // empty until that member has started
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
  friend bool operator==(const MemberInfo&, const MemberInfo&) = default;
};

// What this member last knew. Another one may already lead, so this is no lock: check what must be exclusive in a write handler.
struct Leadership {
  bool is_leader = false;
  std::uint64_t leader_id = 0;  // 0: there is no known leader
  std::uint64_t term = 0;       // Raft's; each term has at most one leader
  friend bool operator==(const Leadership&, const Leadership&) = default;
};

// How far the cluster is behind the newest build that one of its members runs (docs/operating/upgrading.md).
struct UpgradeInfo {
  std::uint32_t version = 0;  // the cluster's version of the service
  std::uint32_t build_version = 0;
  std::uint32_t feature_level = 0;  // the cluster's
  std::uint32_t build_feature_level = 0;
  bool awaits_finalization = false;  // a member waits for Member::finalize_upgrade()
  std::string obstacle;              // why that would be refused now, such as "m2 runs another build"; empty if it would not
};

// All callbacks but `log` run on the member's callback thread, one at a time and in the order of their events. So do those of calls and
// streams. A callback may block, make calls and wait for their futures, and stop or destroy the member. It must not throw. The first one
// may come before start() has returned. When it stops the member, the remaining callbacks run after it has returned. When it destroys the
// member, only those of calls and streams do.
struct MemberOptions {
  // The daemon's flags without their dashes, such as {{"name", "m0"}, {"data-dir", "m0"}}. Without `listen-client-urls` the member has no
  // client port. `handler-timeout` and the flight recorder need a process of their own, so start() refuses them.
  std::map<std::string, std::string> settings = {};
  // Gets each line of the log, without its newline, in place of stderr. It runs on a thread of its own. If it is too slow, lines are dropped
  // and counted.
  std::function<void(LogLevel level, std::string_view line)> log = {};
  // The member has caught up, and serves. That happens again after each self-repair.
  std::function<void()> on_ready = {};
  // A leader that stops, fails or repairs itself also reports that it no longer leads.
  std::function<void(const Leadership& leadership)> on_leadership = {};
  // Gets the members, sorted by ID, when this one is ready and after each change.
  std::function<void(const std::vector<MemberInfo>& members)> on_membership = {};
  // The member has stopped by itself. This is its last callback.
  //
  //   data_loss            Its files are damaged or its state has diverged, and it has not repaired itself.
  //   not_found            It was removed from the cluster.
  //   failed_precondition  Its data, its cluster or its peers refuse these settings or this build.
  //   internal             The disk or the system has failed.
  std::function<void(const Error& error)> on_failure = {};
  // The timeout for calls that have none of their own.
  Duration timeout = std::chrono::seconds(10);
  // The limits for the calls and streams that have not ended, and for the bytes of their requests.
  std::size_t open_calls_max = 4096;
  std::size_t open_bytes_max = 64U << 20U;
};

// The options of one call or stream.
struct CallOptions {
  // It includes all retries, and the wait for a member that is not ready. Duration::max() means none, which is the default for a stream.
  // While a handler holds up the member, a call ends up to a second late.
  std::optional<Duration> timeout = {};
  // Headers for the service's authenticator, or `idempotency-key`. Names are in lower case.
  std::vector<std::pair<std::string, std::string>> metadata = {};
  // The name that a client's certificate would have. Without an authenticator, handlers see it as Read::caller.
  std::string caller = {};
  // A stop request ends the call with `cancelled`.
  std::stop_token stop = {};
  // Makes a read from this member's own state, even without a quorum, if the method allows that.
  bool is_stale = false;
};

namespace detail {

class EmbeddedMember;

// Where the responses of a call or a stream go, still serialized.
struct ResponseSink {
  const google::protobuf::Message* type = nullptr;
  bool is_callback = false;  // it runs the program's code
  std::function<void(Result<std::string> response)> take = {};
  std::function<void(std::optional<Error> error)> end = {};  // only for a stream
};

Error empty_callback();
Error invalid_response(const google::protobuf::Message& type);

template <typename Response>
Result<Response> parse_response(const Result<std::string>& bytes) {
  static_assert(std::is_base_of_v<google::protobuf::Message, Response>, "the template argument must be the method's response message");
  if (!bytes) return bytes.error();
  Response response;
  if (!response.ParseFromString(*bytes)) return invalid_response(response);
  return Result<Response>(std::move(response));
}

}  // namespace detail

// A running member. Do not move or destroy it while another thread uses it; stop() is safe then.
class Member {
 public:
  explicit Member(std::unique_ptr<detail::EmbeddedMember> member);
  Member(Member&& other) noexcept;
  Member& operator=(Member&& other) noexcept;
  // Calls stop().
  ~Member();

  // Refuses new calls, gives the open ones a second, hands over the leadership, and closes the files. When it returns, the last callback
  // and the last delivery function have run, and another member may use the data directory. It may be called again. In `log`, a
  // handler or a delivery function, it only asks the member to stop. Do not destroy the member there: it would keep some memory and threads.
  void stop();
  // Returns nothing once the member serves, and otherwise `deadline_exceeded` or why it has stopped. Calls wait for that by themselves.
  [[nodiscard]] std::optional<Error> wait_until_ready(std::optional<Duration> timeout = std::nullopt) const;

  // NOLINTBEGIN(performance-unnecessary-value-param): the check does not see that the templates move `options`

  // Makes a read or a write, as Client::call() does: a write goes to the leader, is retried, and takes effect at most once. Calls that are
  // open together have no order. The errors are those of Client::call(), and these:
  //
  //   resource_exhausted  A limit of MemberOptions is reached. The call has had no effect.
  //   unavailable         The member has stopped, or has restarted to repair itself.
  //   cancelled           CallOptions::stop has ended the call.
  //
  // After the last two, and after `deadline_exceeded`, a write may have taken effect, or may still do so.
  template <typename Response>
  std::future<Result<Response>> call(std::string_view method, const google::protobuf::Message& request, CallOptions options = {}) const {
    const auto promise = std::make_shared<std::promise<Result<Response>>>();
    std::future<Result<Response>> future = promise->get_future();
    const auto take = [promise](const Result<std::string>& bytes) { promise->set_value(detail::parse_response<Response>(bytes)); };
    if (std::optional<Error> refusal = begin_call(method, request, std::move(options), {&Response::default_instance(), false, take})) {
      promise->set_value(std::move(*refusal));
    }
    return future;
  }

  // The same with a callback, which runs exactly once, unless this function returns an error. Such a call has had no effect.
  template <typename Response>
  [[nodiscard]] std::optional<Error> call(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                          std::function<void(Result<Response> response)> on_response) const {
    if (!on_response) return detail::empty_callback();
    auto take = [on_response = std::move(on_response)](const Result<std::string>& bytes) {
      on_response(detail::parse_response<Response>(bytes));
    };
    return begin_call(method, request, std::move(options), {&Response::default_instance(), true, std::move(take)});
  }

  // Calls a method that has a stream of responses (stream.h). The stream stays on this member, and may outlive it. It ends with
  // `unavailable` when the member stops or repairs itself. Destroying the stream cancels it.
  template <typename Response>
  Stream<Response> stream(std::string_view method, const google::protobuf::Message& request, CallOptions options = {}) const {
    return Stream<Response>(open_stream(method, request, std::move(options), Response::default_instance()));
  }

  // The same with callbacks. `on_end` runs exactly once, unless this function returns an error. It gets no error if a cursor has reached its
  // end. While the callbacks are slow, the member produces no more messages.
  template <typename Response>
  [[nodiscard]] std::optional<Error> stream(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                            std::function<void(Result<Response> message)> on_message,
                                            std::function<void(std::optional<Error> error)> on_end) const {
    if (!on_message || !on_end) return detail::empty_callback();
    auto take = [on_message = std::move(on_message)](const Result<std::string>& bytes) {
      on_message(detail::parse_response<Response>(bytes));
    };
    return begin_stream(method, request, std::move(options), {&Response::default_instance(), true, std::move(take), std::move(on_end)});
  }

  // Runs `function(service)` or `function(service, at)` as a long read, and returns its result. `service` is a const object of the class
  // `S`, whose tables have one linearizable state. The function runs on a thread of the member, and may run more than once. When the
  // timeout passes, one of its next uses of a table leaves it with an exception. This call blocks until the function has been left.
  template <typename S, typename Function>
  auto read(const Function& function, CallOptions options = {}) const {
    static_assert(std::is_convertible_v<S*, Service*>, "the template argument must be the class of the member's service");
    const auto invoke = [&function](const S& service, const Read& at) {
      if constexpr (std::is_invocable_v<const Function&, const S&, const Read&>) return std::invoke(function, service, at);
      else return std::invoke(function, service);
    };
    using Value = std::invoke_result_t<decltype(invoke), const S&, const Read&>;
    static_assert(!std::is_void_v<Value>, "the function must return its result, because it may run more than once");

    std::optional<Value> value;
    const auto run = [&](const Service& service, const Read& at) { value.emplace(invoke(dynamic_cast<const S&>(service), at)); };
    std::optional<Error> error = run_long(run, std::move(options));
    return error ? Result<Value>(std::move(*error)) : Result<Value>(std::move(*value));
  }

  // NOLINTEND(performance-unnecessary-value-param)

  // The functions below block, for at most MemberOptions::timeout. The program is an administrator, whatever `admin-names` says.

  // Starts a new cluster, whose members all wait for this. Call it at one member, on an operator's decision: a program that calls it at
  // every start begins again with empty tables when all members have lost their data. It fails with `deadline_exceeded` unless all members
  // respond, and with `failed_precondition` if one has data. A lone member whose peer URL is on the loopback does not need it.
  [[nodiscard]] std::optional<Error> found_cluster() const;
  // Returns the members, sorted by ID, after a quorum has confirmed the list.
  Result<std::vector<MemberInfo>> members() const;
  // Adds a learner, or with `is_learner` false a voter. Then start it with `initial-cluster-state` set to `existing`.
  Result<MemberInfo> add_member(const std::vector<std::string>& peer_urls, bool is_learner = true) const;
  // Makes a learner a voter. It fails with `failed_precondition` until the learner has caught up.
  [[nodiscard]] std::optional<Error> promote_member(std::uint64_t id) const;
  [[nodiscard]] std::optional<Error> remove_member(std::uint64_t id) const;
  // Only the leader can do this.
  [[nodiscard]] std::optional<Error> transfer_leadership(std::uint64_t id) const;
  // Asks all members for their builds. It needs no quorum.
  Result<UpgradeInfo> upgrade_status() const;
  // Makes the upgrade to this member's build irreversible, for the whole cluster. It fails with `failed_precondition` unless all members
  // respond and run that build. It returns when the cluster has risen, or only unfinished work holds it back. It may be called again.
  [[nodiscard]] std::optional<Error> finalize_upgrade() const;
  // Whether a restore or `force-new-cluster` holds timers, tasks or outboxes, because the original cluster may have run them.
  Result<bool> holds_work() const;
  // Ends that hold for the whole cluster, which then repeats whatever was pending. Without a hold it has no effect.
  [[nodiscard]] std::optional<Error> release_work() const;
  // Returns this member's metrics in the text format of Prometheus, without those of the process. It fails while the member first joins its
  // cluster, loads its data or repairs itself.
  Result<std::string> metrics() const;
  // Writes a backup for `lockstep snapshot restore`, with all writes that the cluster has acknowledged before. The file replaces `path`
  // only when it is complete and durable. The transfer has no timeout unless `options` has one. With `is_stale` it needs no quorum, and
  // saves this member's own state, however old that is.
  [[nodiscard]] std::optional<Error> save_backup(const std::string& path, CallOptions options = {}) const;

 private:
  std::optional<Error> run_long(const detail::LongFunction& function, CallOptions options) const;
  std::optional<Error> begin_call(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                  detail::ResponseSink sink) const;
  std::optional<Error> begin_stream(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                    detail::ResponseSink sink) const;
  std::unique_ptr<detail::StreamSource> open_stream(std::string_view method, const google::protobuf::Message& request, CallOptions options,
                                                    const google::protobuf::Message& response) const;

  std::unique_ptr<detail::EmbeddedMember> member_;  // null after a move
};

// Starts a member on threads of its own. It returns when the member has locked its directory and bound its addresses, so it does not wait
// for a quorum. Later errors go to MemberOptions::on_failure. `make_service` is called several times, on any thread.
Result<Member> start(MemberOptions options, ServiceFactory make_service);

// Starts a member of the default-constructed service `S`.
template <typename S>
Result<Member> start(MemberOptions options) {
  static_assert(std::is_convertible_v<S*, Service*>, "a service must derive publicly from lockstep::Service");
  return start(std::move(options), [] { return std::make_unique<S>(); });
}

}  // namespace lockstep
