# Aborts on clocks, chance, threads and files during a simulated run. Sanitizers stand in front of the same calls,
# so it is left out of their builds.
preload_lib = shared_library('lockstep_preload', 'preload.cc', implicit_include_directories: false,
  dependencies: [threads_dep, cpp.find_library('dl', required: false)])
preload_subject = executable('preload_subject', 'preload_subject.cc', implicit_include_directories: false,
  dependencies: [threads_dep, nghttp2_dep])
test('preload', python, args: [files('preload_test.py'), preload_subject, preload_lib], suite: 'preload')

test('sim_preload', python, args: [files('sim_preload_test.py'), lockstep_exe, preload_lib, '100'], suite: 'preload',
  timeout: 600)

test('service_preload', python, args: [files('sim_preload_test.py'), jobs_sim_exe, preload_lib, '10'], suite: 'preload',
  timeout: 600)
