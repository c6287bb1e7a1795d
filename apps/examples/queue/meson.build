jobs_code = proto_code.process('jobs.proto')
queued_exe = executable('queued', 'main.cc', jobs_code, implicit_include_directories: false, dependencies: daemon_dep)
queue_exe = executable('queue', 'client_main.cc', jobs_code, implicit_include_directories: false, dependencies: client_dep)
