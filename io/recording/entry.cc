#include "io/recording/entry.h"

#include "core/base/assert.h"

namespace io::recording::inline lockstep_internal {

std::string_view to_text(Entry entry) {
  switch (entry) {
    case Entry::turn: return "a turn begins";
    case Entry::turn_end: return "the turn ends";
    case Entry::timer: return "a timer fires";
    case Entry::later_hook: return "deferred work resumes";
    case Entry::completed: return "a WAL operation completes";
    case Entry::accepted: return "a stream is accepted";
    case Entry::readable: return "a stream is readable";
    case Entry::writable: return "a stream is writable";
    case Entry::closed: return "a stream is closed";
    case Entry::job: return "begins a job";
    case Entry::job_over: return "ends a job";
    case Entry::job_finished: return "a job has finished";
    case Entry::mark: return "the host program calls the member";
    case Entry::end: return "the process ends";
    case Entry::wall_time: return "reads the wall clock";
    case Entry::moment: return "reads the monotonic clock";
    case Entry::arm: return "arms a timer";
    case Entry::draw: return "draws a random number";
    case Entry::hears: return "checks the log level";
    case Entry::event: return "reports an event";
    case Entry::log_line: return "logs a line";
    case Entry::listen: return "listens";
    case Entry::connect: return "connects";
    case Entry::read: return "reads a stream";
    case Entry::write: return "writes to a stream";
    case Entry::finish: return "finishes a stream";
    case Entry::pause: return "pauses or resumes a stream";
    case Entry::peer_text: return "reads a stream's remote address";
    case Entry::identity: return "reads a stream's verified identity";
    case Entry::is_secure: return "checks whether a stream uses TLS";
    case Entry::open_log_file: return "opens a WAL file";
    case Entry::log_write: return "writes to the WAL";
    case Entry::log_sync: return "syncs the WAL";
    case Entry::log_times: return "reads the WAL's I/O times";
    case Entry::open_page_file: return "opens a file";
    case Entry::page_read: return "reads a file";
    case Entry::page_write: return "writes a file";
    case Entry::page_truncate: return "truncates a file";
    case Entry::page_sync: return "syncs a file";
    case Entry::page_size: return "reads the size of a file";
    case Entry::create_directory: return "makes a directory";
    case Entry::rename: return "renames a file";
    case Entry::remove: return "removes a file";
    case Entry::exists: return "checks whether a file exists";
    case Entry::list: return "lists a directory";
    case Entry::sync_directory: return "syncs a directory";
    case Entry::free_bytes: return "reads the free disk space";
    case Entry::rest: return "rests";
    case Entry::open_queue: return "opens a queue";
    case Entry::turn_length: return "the length of a turn is measured";
    case Entry::settings: return "reads the recording's settings";
    case Entry::close: return "closes a stream";
    case Entry::paid: return "accounts for TLS work";
    case Entry::replay_hook: return "calls the replay hook";
    case Entry::section: return "enters a section";
    case Entry::found: return "reports a job's result";
  }
  ASSERT(false && "an entry outside the enumeration");
  return {};
}

}  // namespace io::recording
