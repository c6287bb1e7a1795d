// apps/lib/hosting/settings/program.h: what distinguishes one daemon from another.
//
// The namespace `hosting` has what a process needs to host a node: flags, the configuration file, logging, TLS files, signals, the data
// directory and the flight recorder. lockstepd is one Program, and a user's service is another (apps/lib/hosting/daemon/service_program.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <filesystem>
#include <initializer_list>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "apps/lib/hosting/settings/flags.h"
#include "apps/lib/hosting/settings/refusal.h"
#include "core/base/result.h"
#include "io/redaction.h"

namespace hosting::inline lockstep_internal {

struct Member;
struct Settings;

// The facts about the machine on which default settings depend.
struct Host {
  std::string address;             // the address of the interface with the default route; empty if there is none
  std::uint64_t memory_bytes = 0;  // 0: unknown
};

class Program {
 public:
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;
  virtual ~Program() = default;

  // The name of the executable, for messages.
  const std::string& name() const { return name_; }
  // The full name of the user's service. Empty for lockstepd.
  const std::string& service() const { return service_; }
  // Whether defaults and messages must be etcd's, which scripts rely on.
  bool is_etcd() const { return service_.empty(); }

  // Returns the flags in the order in which --help shows them.
  std::span<const Flag> flags() const { return flags_; }
  // Returns the first of flags(), which the service itself has declared.
  std::span<const Flag> own_flags() const { return flags().first(static_cast<std::size_t>(own_flag_count_)); }
  // Returns null if the program has no such flag.
  const Flag* find_flag(std::string_view name) const;
  // Whether the flag's value must stay out of messages, /debug/ and flight recordings. The program need not have the flag.
  bool is_secret(std::string_view name) const;
  std::string variable_prefix() const { return is_etcd() ? "ETCD_" : "LOCKSTEP_"; }
  // The prefix and the flag's name in upper case, with `_` for `-` (behaviour reference §11.3).
  std::string variable_of(const Flag& flag) const;

  // The lines of --help that precede the syntax of flags.
  virtual std::string usage() const = 0;
  virtual std::string version_text() const = 0;
  // A shell command that calls the member at `host:port`, for a newcomer.
  virtual std::string first_call(const std::string& endpoint) const { return "etcdctl --endpoints " + endpoint + " put greeting hello"; }
  // `dev` calls this for a member of a new cluster, until it returns true. It may block for seconds.
  virtual bool try_founding(const std::filesystem::path& /*data_directory*/) const { return true; }
  // --check calls this for a directory that has data. Returns lines to print, or why this build would refuse that data.
  virtual base::Result<std::string> check_data(const Settings& /*settings*/, const std::string& /*directory*/) const {
    return std::string();
  }
  // Validates the settings. A replay accepts invalid settings that only a first start uses.
  virtual Parsed<Member> make_member(const Settings& settings, const Host& host, bool is_replay) const = 0;

  // The rest matters only to a program with a history of flags, or with secrets of its own.

  // Returns nullopt unless `earlier` is the old name of a renamed flag.
  virtual std::optional<Successor> successor_of(std::string_view /*earlier*/) const { return std::nullopt; }
  // Whether a top-level key of the configuration file, in lower case, no longer has an effect.
  virtual bool is_obsolete_key(std::string_view /*key*/) const { return false; }
  // Fails with advice if an entry of the data or WAL directory holds data that the operator may expect this program to serve.
  virtual base::Status check_entry(const std::filesystem::path& /*path*/) const { return {}; }
  // Whether the file is a backup, which must be restored rather than copied into the data directory.
  virtual bool is_backup(const std::filesystem::path& /*path*/) const { return false; }
  // The files that are named inside the values of flags.
  virtual std::vector<std::string> key_files(const Settings& /*settings*/) const { return {}; }
  // A flag's value as a flight recording stores it.
  virtual std::string recorded_value(std::string_view /*flag*/, const std::string& value) const { return value; }
  // Keeps secrets out of flight recordings. Null: all input is recorded as it is.
  virtual std::shared_ptr<io::Redaction> make_redaction() const { return nullptr; }
  // The member has stopped, and the process may now end or execute another program without running its destructors.
  virtual void on_stopped() const {}

 protected:
  // The program starts with shared_flags(). Its constructor may change them with the functions below.
  Program(std::string name, std::string service);

  void add_flags_after(std::string_view flag, std::initializer_list<Flag> flags);
  // Copies the flag's texts, and shows it before the others.
  void add_own_flag(Flag flag);
  void set_default(std::string_view flag, std::string value);
  void set_help(std::string_view flag, std::string help);

 private:
  std::vector<Flag>::iterator position_of(std::string_view flag);

  const std::string name_;
  const std::string service_;
  std::vector<Flag> flags_;
  std::ptrdiff_t own_flag_count_ = 0;
  std::deque<std::string> texts_;  // flags_ points into these
};

}  // namespace hosting
