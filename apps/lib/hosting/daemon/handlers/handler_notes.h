// apps/lib/hosting/daemon/handlers/handler_notes.h: keeps the notes in the directory `crashes` up to date while handlers run.
//
// They let the next process find a handler that keeps killing its member, and check its replay of the WAL. They need no signal handler,
// so an embedded member has them too.
#pragma once

#include <optional>
#include <string>

#include "apps/lib/hosting/daemon/handlers/build_notes.h"
#include "apps/lib/hosting/daemon/handlers/crash_files.h"
#include "core/base/time.h"
#include "core/service/state/observers.h"
#include "io/real/file_mirror.h"

namespace hosting::inline lockstep_internal {

// A member logs a handler that has held up its loop for so long.
inline constexpr base::Duration kSlowHandlerTime = std::chrono::seconds(5);

class HandlerNotes : public service::HandlerWatch {
 public:
  // The notes go into this data directory from now on. Call it for each start of the member. `handler_timeout` is for a derived class.
  virtual void on_member_starting(const std::string& data_directory, const lockstep::detail::Definition& definition,
                                  base::Duration handler_timeout);
  // Brings the notes' files up to date, however long that takes.
  void write_notes() const { mirror_.write_now(); }
  // One thread calls it now and then.
  void end_caution_if_due() {
    if (files_) files_->end_caution_if_due();
  }

  void enter(const service::RunningHandler& handler) override;
  void leave() override;
  void set_storing(const std::optional<service::CrashRecord>& place) override;
  bool is_suspect(const service::CrashRecord& delivery) override { return files_ && files_->is_suspect(delivery); }
  service::AppliedNote* applied_note() override { return notes_ ? notes_->applied_note() : nullptr; }
  void on_schema(const std::string& schema) override;
  void on_stopping() override;

 protected:
  // Null before the first start.
  CrashFiles* files() { return files_ ? &*files_ : nullptr; }

 private:
  io::real::FileMirror mirror_;  // for the notes of the next two
  std::optional<CrashFiles> files_;
  std::optional<BuildNotes> notes_;
};

}  // namespace hosting
