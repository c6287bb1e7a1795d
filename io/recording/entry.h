// io/recording/entry.h: the kinds of records in a recording.
#pragma once

#include <cstdint>
#include <string_view>

namespace io::recording::inline lockstep_internal {

// The numbers are part of the format (docs/formats/flight.md).
enum class Entry : std::uint8_t {
  // Inputs to the member.
  turn,        // a turn begins at this time
  turn_end,    // the end-of-turn callbacks run
  timer,       // the timer with this number fires
  later_hook,  // the later-turn callback with this number runs
  completed,   // the oldest request of a WAL file completes
  accepted,    // a listener accepts a stream
  readable,    // this and the next two are stream events
  writable,
  closed,
  job_finished,  // the oldest job of a queue has finished, or an external call has returned
  turn_length,   // the duration of the last turn, for metrics
  mark,          // the host program calls the member
  end,           // the process ends

  // Calls that the member makes, with their results.
  settings,
  wall_time,
  moment,
  arm,
  draw,
  hears,
  event,
  log_line,
  listen,
  connect,
  read,
  write,
  finish,
  close,
  paid,
  pause,
  peer_text,
  identity,
  is_secure,
  open_log_file,
  log_write,
  log_sync,
  log_times,
  open_page_file,
  page_read,
  page_write,
  page_truncate,
  page_sync,
  page_size,
  create_directory,
  rename,
  remove,
  exists,
  list,
  sync_directory,
  free_bytes,
  rest,
  open_queue,  // or starts an external call
  job,
  job_over,
  replay_hook,
  section,
  found,  // the last one
};
// A description, such as `reads a stream`.
std::string_view to_text(Entry entry);
// Whether the record is an input, rather than a call by the member.
constexpr bool is_input(Entry entry) { return entry <= Entry::end; }

}  // namespace io::recording
