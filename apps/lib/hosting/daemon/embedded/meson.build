# lockstep/member.h
embedded_deps = [service_program_dep, client_dep]
embedded_lib = static_library('lockstep_embedded',
  'administration.cc', 'call_queue.cc', 'caller.cc', 'embedded_member.cc', 'embedded_settings.cc', 'loop_calls.cc', 'member.cc', 'open_stream.cc',
  'task_thread.cc', 'watchdog.cc',
  kwargs: library_settings, dependencies: embedded_deps)
embedded_dep = declare_dependency(link_with: embedded_lib, include_directories: root_inc, dependencies: embedded_deps)
