#include "io/recording/entry.h"

#include "core/base/assert.h"

namespace io::recording {

std::string_view to_text(Entry entry) {
  switch (entry) {
    case Entry::turn: return "a turn begins";
    case Entry::turn_end: return "the turn ends";
    case Entry::timer: return "a timer fires";
    case Entry::later_hook: return "long work goes on";
    case Entry::completed: return "a request of the log completes";
    case Entry::accepted: return "a stream is accepted";
    case Entry::readable: return "a stream is readable";
    case Entry::writable: return "a stream is writable";
    case Entry::closed: return "a stream is closed";
    case Entry::job: return "begins a job";
    case Entry::job_over: return "ends a job";
    case Entry::job_finished: return "a job has finished";
    case Entry::mark: return "its driver does something with it";
    case Entry::end: return "its life ends";
    case Entry::wall_time: return "asks for the wall time";
    case Entry::moment: return "asks for the moment";
    case Entry::arm: return "arms a timer";
    case Entry::draw: return "draws";
    case Entry::hears: return "asks which lines are heard";
    case Entry::event: return "tells of an event";
    case Entry::log_line: return "logs a line";
    case Entry::listen: return "listens";
    case Entry::connect: return "connects";
    case Entry::read: return "reads a stream";
    case Entry::write: return "writes to a stream";
    case Entry::finish: return "finishes a stream";
    case Entry::pause: return "pauses or resumes a stream";
    case Entry::peer_text: return "asks who the peer is";
    case Entry::identity: return "asks for a verified name";
    case Entry::is_secure: return "asks whether a stream is secure";
    case Entry::open_log_file: return "opens a log file";
    case Entry::log_write: return "writes to the log";
    case Entry::log_sync: return "syncs the log";
    case Entry::log_times: return "asks how long the log took";
    case Entry::open_page_file: return "opens a file";
    case Entry::page_read: return "reads a file";
    case Entry::page_write: return "writes a file";
    case Entry::page_truncate: return "truncates a file";
    case Entry::page_sync: return "syncs a file";
    case Entry::page_size: return "asks for the size of a file";
    case Entry::create_directory: return "makes a directory";
    case Entry::rename: return "renames a file";
    case Entry::remove: return "removes a file";
    case Entry::exists: return "looks for a file";
    case Entry::list: return "lists a directory";
    case Entry::sync_directory: return "syncs a directory";
    case Entry::free_bytes: return "asks for free room";
    case Entry::rest: return "rests";
    case Entry::open_queue: return "opens a queue";
    case Entry::turn_length: return "the length of a turn is measured";
    case Entry::settings: return "asks what the tape holds";
    case Entry::close: return "closes a stream";
    case Entry::paid: return "pays for TLS";
    case Entry::replay_hook: return "asks the witness";
    case Entry::section: return "enters a section";
    case Entry::found: return "has found out in a job";
  }
  ASSERT(false && "an entry outside the enumeration");
  return {};
}

}  // namespace io::recording
