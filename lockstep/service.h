// lockstep/service.h: everything that a replicated service needs (docs/service/writing.md).
//
// A service is a gRPC service in a .proto file, and one class:
//
//   class Counter : public lockstep::Service {
//    public:
//     Counter() : Service("example.Counter") {
//       method("Add", &Counter::add);
//       method("Get", &Counter::get);
//     }
//
//    private:
//     Total add(lockstep::Write& at, const AddRequest& request);  // runs on the leader
//     Total get(const GetRequest& request) const;                 // a linearizable read
//     lockstep::Value<std::int64_t> total_{this, "total"};
//   };
//
//   int main(int argc, char** argv) { return lockstep::serve<Counter>(argc, argv); }
//
// The leader runs each write handler, and the log carries its changes. A handler may also run for a write that never commits, or as a trial
// on any member. So it must keep all state in tables, and change nothing else. For seeds and recordings to replay, it must also use no
// clocks, random numbers, flags or files, and iterate over a protobuf map only with sorted_map() (canonical.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "lockstep/authentication.h"
#include "lockstep/canonical.h"
#include "lockstep/context.h"
#include "lockstep/definition.h"
#include "lockstep/flags.h"
#include "lockstep/handler.h"
#include "lockstep/index.h"
#include "lockstep/metrics.h"
#include "lockstep/migration.h"
#include "lockstep/outbox.h"
#include "lockstep/result.h"
#include "lockstep/table.h"

namespace lockstep {

// The base class of a replicated service. A derived class declares its tables as members (table.h), and registers its handlers in its
// constructor. Each member of a cluster has its own instance, and further ones for long reads. An instance runs one handler at a time.
class Service {
 public:
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  virtual ~Service() = default;

 protected:
  // The options of one method, which method() returns.
  class MethodOptions {
   public:
    explicit MethodOptions(detail::Method& method) : method_(method) {}
    // Declares that the method is new in this version. Calls fail with UNIMPLEMENTED until the cluster has adopted it.
    MethodOptions& since(std::uint32_t version) {
      method_.since = version;
      return *this;
    }
    // The method is retired: from this version on, calls fail with UNIMPLEMENTED. Keep the handler until oldest_version() has reached it.
    MethodOptions& until(std::uint32_t version) {
      method_.until = version;
      return *this;
    }
    // A call of this unary read may ask to be served from its member's own state, which needs no quorum and may be old.
    MethodOptions& allow_stale() {
      method_.allows_stale = true;
      return *this;
    }
    // Runs this read or cursor on a thread of its own, so that it may take minutes. All of its reads, and all messages of a cursor, see one
    // state. It runs on another object of the service's class, and may not wait. A cancellation leaves it with an exception.
    MethodOptions& long_read() {
      method_.is_long = true;
      return *this;
    }
    // Names the field of a cursor's request that its handler moves, instead of `position`. The response needs a field of the same name and
    // type, which Lockstep fills in.
    MethodOptions& position_field(std::string name) {
      method_.position_field = std::move(name);
      return *this;
    }

   private:
    detail::Method& method_;
  };

  // The options of one drop, which drop() returns.
  class DropOptions {
   public:
    explicit DropOptions(detail::Drop& drop) : drop_(drop) {}

    // Discards the pending timers, tasks or outbox requests, so that they never run. Without this option, the cluster does not adopt the
    // version until none are pending.
    DropOptions& discard_pending_work() {
      drop_.discards_work = true;
      return *this;
    }
    // Lets the cluster adopt the version without waiting for the tasks of this name. Use it for tasks that do not need the dropped table.
    DropOptions& despite_tasks(std::string name) {
      drop_.unrelated_tasks.push_back(std::move(name));
      return *this;
    }

   private:
    detail::Drop& drop_;
  };

  // `name` is the service's name in the .proto file, with its package. Data directories and backups record it.
  //
  // Raise `version` whenever a release adds a method, a table or an index, or gives rows a new meaning, and keep the old behaviour while
  // Read::version is lower. The cluster adopts a version once all members run it, and an operator has finalized the upgrade. After that,
  // older builds refuse to start. A fix needs no version if both builds can use each other's rows.
  explicit Service(std::string name, std::uint32_t version = 1) {
    definition_.name = std::move(name);
    definition_.version = version;
    detail::serialize_maps_in_order();
  }

  // Call the following functions in the constructor.

  // Implements a method. A handler that takes `Write&` is atomic: if it returns an error, waits or throws, nothing changes. A const
  // handler sees every write that was acknowledged before the call began. Both return the response, or Result<Response> if they may fail,
  // or OrWait<Response> if they may also wait.
  //
  // A method with a stream of responses has a const handler, of one of two kinds:
  //   A *live query* is an ordinary read handler. The stream has its current response, and then each different one.
  //   A *cursor* is `Next<Response> name(const Read& at, Request& request) const`. It is called again and again, and each time it returns
  //   one message and moves the field `position` of its request.
  template <typename Handler>
  MethodOptions method(std::string name, Handler handler) {
    if constexpr (detail::check_handler<Handler>()) {
      auto& owner = static_cast<typename detail::Signature<Handler>::Owner&>(*this);
      detail::add_method(definition_, detail::make_method(definition_, std::move(name), owner, handler));
    }
    return MethodOptions(definition_.methods.back());
  }

  // `handler` takes effect once, when the cluster reaches this version. A new cluster runs the handlers of all versions in order,
  // before any call. A cluster that has reached the version without it refuses the build.
  template <typename Handler>
  void on_version(std::uint32_t version, Handler handler) {
    on_version(version, {}, handler);
  }
  // The name lets a cluster tell this handler from one that another branch has added for the same version. The handlers of one version run
  // in the order of their names.
  template <typename Handler>
  void on_version(std::uint32_t version, const std::string& name, Handler handler) {
    using Owner = typename detail::HookOwner<Handler>::type;
    static_assert(!std::is_void_v<Owner>, "on_version() takes a member function `void name(lockstep::Write& at)`");
    if constexpr (!std::is_void_v<Owner>) {
      const auto run = [this, handler](Write& at) { (static_cast<Owner&>(*this).*handler)(at); };
      const std::string arguments = std::to_string(version) + (name.empty() ? "" : "," + name);
      definition_.hooks.push_back(
          {detail::Hook::Origin::author, "on_version(" + arguments + ")", version, run, detail::address_of(handler)});
    }
  }

  // The next two functions declare a migration (docs/service/changing.md). It begins when the cluster reaches the version `first`, and
  // visits every row in paced steps. The cluster leaves that version only when it has finished. If `convert` throws, or gives two rows one
  // key, the migration stops at that row, and `lockstep doctor` names it.
  //
  // `convert` is a static function or a lambda. It cannot use tables, and it must never change: add or_else() instead (migration.h).

  // Keeps `target`, a new table, equal to the converted rows of `source`, until a version drops either. Handlers keep writing to `source`.
  // They cannot change `target` before the copy ends, and those that read it wait until it is complete.
  //
  // Both are a Table or a Set. `convert` takes a key and a value, or the key of a Set. It returns the target's row, as a std::pair or the
  // key of a Set. It may also return a std::optional to omit rows, or a std::vector to split them.
  template <typename Source, typename Target, typename Function>
  DeclaredCopy<Source, Target> migrate_by_copy(std::string name, Since first, const Source& source, Target& target, Function convert) {
    static_assert(detail::MigratedTable<Source>::value && detail::MigratedTable<Target>::value,
                  "a copy needs a Table or a Set on each side");
    detail::MigrationDefinition& copy =
        detail::add_migration(definition_, {std::move(name), first.version, false}, detail::TableAccess::object_of(source),
                              detail::TableAccess::object_of(target));
    return DeclaredCopy<Source, Target>(copy, std::move(convert));
  }

  // Replaces each value of `table` once, with `convert(key, value)`. From the version `first` on, handlers see and put only new values,
  // however far the migration has come. Without keeps_indexes(), a handler waits for it if it reads an index of the table, or puts a row
  // into a table with a unique index.
  template <typename Key, typename Mapped, typename Function>
  DeclaredRewrite<Key, Mapped> migrate_in_place(std::string name, Since first, Table<Key, Mapped>& table, Function convert) {
    const void* const object = detail::TableAccess::object_of(table);
    detail::MigrationDefinition& rewrite = detail::add_migration(definition_, {std::move(name), first.version, true}, object, object);
    return DeclaredRewrite<Key, Mapped>(rewrite, std::move(convert));
  }

  // Adds a condition that the tables must meet after every write. `holds` is a const member function that returns a bool, and may take
  // `const lockstep::Read& at`. The simulator, TestService and `upgrade check` run it, and members do not, so it may read all rows.
  template <typename Owner, typename... At>
  void add_invariant(std::string name, bool (Owner::*holds)(At...) const) {
    static_assert(sizeof...(At) <= 1 && (std::is_same_v<At, const Read&> && ...), "an invariant takes nothing, or `const lockstep::Read&`");
    const auto run = [this, holds]([[maybe_unused]] const Read& at) {
      return (static_cast<const Owner&>(*this).*holds)(static_cast<At>(at)...);
    };
    definition_.invariants.push_back({std::move(name), run});
  }

  // The cluster leaves a version only when the tasks that its handlers of on_version() have started are done, and those that they start. This
  // call exempts the tasks of one name, which never end or which no later version needs.
  void upgrade_despite_tasks(std::string name) { definition_.endless_tasks.push_back(std::move(name)); }

  // Retires a table, an index, timers, tasks or an outbox (docs/service/changing.md). From that version on no handler may use it, and the
  // leader erases its rows. A task may still be copying them, so that version waits until no task is running or has failed.
  //
  // Keep this call and the declaration until oldest_version() has reached that version. The name can never be used again.
  DropOptions drop(std::string name, Since first) {
    definition_.drops.push_back({std::move(name), first.version});
    detail::mark_dropped_tables(definition_);
    return DropOptions(definition_.drops.back());
  }

  // Makes this build refuse a cluster whose version is below `version`, so that it needs no code for those versions. Only the handlers of
  // on_version() in a new cluster can see a lower Read::version.
  void oldest_version(std::uint32_t version) { definition_.oldest_version = version; }

  // Every call must pass the authenticator, also those that administer the cluster (authentication.h). If the argument is an error, the
  // daemon prints it and refuses to start.
  void authenticate_with(Result<Authenticator> authenticator) { definition_.authenticator = std::move(authenticator); }
  template <typename Function>
  void authenticate_with(Function function) {
    constexpr bool kIsAuthenticator = std::is_constructible_v<Authenticator, Function>;
    static_assert(kIsAuthenticator,
                  "an authenticator must be `lockstep::Result<std::string> name(const lockstep::Metadata&)`, and not a member function");
    if constexpr (kIsAuthenticator) authenticate_with(Result<Authenticator>(Authenticator(std::move(function))));
  }

  // Adds a gauge to /metrics. `value` returns a number, and may read this member's tables.
  template <typename Function>
  void gauge(std::string name, std::string help, Function value) {
    definition_.gauges.push_back({std::move(name), std::move(help), [value] { return static_cast<double>(value()); }});
  }

  // Lets a read end its handler with an exception if it has no true result: its index is still being filled, or its row does not have the
  // table's types. Without this the handler goes on with an empty result, which may crash it. Either way the handler then waits or fails,
  // even if it catches the exception.
  //
  // A read that would wait for the disk ends its handler in the same way. The member serves other calls while it fetches the row, and then
  // runs the handler again. Call this function unless your handlers read in destructors or in `noexcept` functions.
  void reads_may_throw() { definition_.reads_may_throw = true; }

  // From this version on, a write may have the header `Idempotency-Key`, and its retries then get its first response
  // (docs/service/clients.md). A build without this call refuses such a write. A released service needs a new version.
  void idempotency_keys(Since first, KeyOptions options = {}) {
    definition_.keys_since = first.version;
    definition_.keys = options;
  }

  // Sets how long a session lasts after its last write. The default is ten minutes. A client can retry a write for this long.
  void session_timeout(Duration timeout) { definition_.session_timeout = timeout; }

 private:
  friend detail::Definition& detail::definition_of(Service& service);
  friend const std::vector<detail::Invariant>& detail::invariants_of(const Service& service);
  detail::Definition definition_;
};

using ServiceFactory = std::function<std::unique_ptr<Service>()>;

// Runs one member as a daemon until a signal stops it, and returns the exit code. `--help` lists its flags. After SIGTERM or SIGINT the
// code is 143 or 130, and if main() returns it, the process ends by that signal, after the program's static objects are destroyed and
// before those of shared libraries are. If a delivery function is still running two seconds after the member has stopped, serve() ends the
// process itself. For a member inside a larger program, see member.h.
int serve(int argc, char** argv, const ServiceFactory& make_service);
// Runs one member as a daemon that also has flags of your own. `make_service` is called several times and on any thread, the first time
// before the flags' variables are set.
int serve(int argc, char** argv, const Flags& flags, const ServiceFactory& make_service);

// Runs one member of the default-constructed service `S`.
template <typename S>
int serve(int argc, char** argv) {
  static_assert(std::is_convertible_v<S*, Service*>, "a service must derive publicly from lockstep::Service");
  return serve(argc, argv, [] { return std::make_unique<S>(); });
}

}  // namespace lockstep
