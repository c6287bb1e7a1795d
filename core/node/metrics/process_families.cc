#include <limits>
#include <string_view>

#include "core/node/metrics/families.h"

namespace node::inline lockstep_internal {

void add_process_families(MetricsText& text, const ProcessStats& process) {
  text.add(MetricsText::Kind::counter, "process_cpu_seconds_total", "CPU time used by the process, in seconds.", process.cpu_seconds);
  text.gauge("process_open_fds", "Open file descriptors.", process.descriptors);
  text.gauge("process_max_fds", "Limit on open file descriptors.", process.descriptors_max);
  text.gauge("os_fd_used", "Open file descriptors.", process.descriptors);
  text.gauge("os_fd_limit", "Limit on open file descriptors.", process.descriptors_max);
  text.gauge("process_resident_memory_bytes", "Resident memory of the process, in bytes.", process.resident_bytes);
  text.gauge("process_virtual_memory_bytes", "Virtual memory of the process, in bytes.", process.virtual_bytes);
  text.gauge("process_virtual_memory_max_bytes", "Limit on the virtual memory of the process, in bytes.", process.virtual_bytes_max);
  text.add(MetricsText::Kind::gauge, "process_start_time_seconds", "Start time of the process, in seconds since the Unix epoch.",
           process.began);
  text.counter("process_network_receive_bytes_total", "IP bytes received by all processes in this network namespace.",
               process.received_bytes);
  text.counter("process_network_transmit_bytes_total", "IP bytes sent by all processes in this network namespace.", process.sent_bytes);
  text.gauge("go_threads", "OS threads of the process.", process.threads);
  text.gauge("go_sched_gomaxprocs_threads", "CPUs that the process may run on.", process.processors);
  if (process.tape_bytes_max > 0) {
    text.gauge("lockstep_flight_recorder_size_bytes", "Size limit of the flight recording.", process.tape_bytes_max);
    text.gauge("lockstep_flight_recorder_free_bytes", "Space left for the flight recording. 0 if the member is not recording.",
               process.tape_free_bytes);
    text.gauge("lockstep_flight_recorder_used_bytes", "Disk space of all flight recordings, without files shared with the member.",
               process.recordings_bytes);
    text.counter("lockstep_flight_recorder_renewals_total", "Restarts that began a new flight recording.", process.renewals);
  }
  if (process.disk_bytes == 0) return;
  text.gauge("lockstep_disk_size_bytes", "Size of the data directory's disk, or of the WAL's disk if that has less free space.",
             process.disk_bytes);
  text.gauge("lockstep_disk_free_bytes", "Free space on the data directory's disk or the WAL's disk, whichever has less.",
             process.disk_free_bytes);
}

}  // namespace node
