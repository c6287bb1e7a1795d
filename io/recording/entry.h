// io/recording/entry.h: what stands on a tape, one thing after the other.
#pragma once

#include <cstdint>
#include <string_view>

namespace io::recording {

// The numbers are part of the format (docs/formats/flight.md).
enum class Entry : std::uint8_t {
  // What happens to the member.
  turn,        // begins, at this time
  turn_end,    // who asked for the end of the turn is called
  timer,       // the one that was armed then
  later_hook,  // that place among those who asked for a later turn
  completed,   // the oldest request of a log file
  accepted,    // by a listener
  readable,    // and so on: of a stream
  writable,
  closed,
  job_finished,  // the oldest of a queue
  turn_length,   // of the last turn, for metrics
  mark,          // whoever drives the member does something with it
  end,           // of the life

  // What the member asks, and is answered.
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
  open_queue,
  job,
  job_over,
  replay_hook,
  section,
  found,  // the last one
};
// In words: `reads a stream`.
std::string_view to_text(Entry entry);
// Nobody asked for it.
constexpr bool is_input(Entry entry) { return entry <= Entry::end; }

}  // namespace io::recording
