# Real members that record, and their replays. Sanitizers stand in front of the same calls as the library, hence the suite `preload`.
troubles_lib = shared_library('lockstep_troubles', 'troubles.cc', implicit_include_directories: false,
  dependencies: [threads_dep, nghttp2_dep, sqlite_dep, cpp.find_library('dl', required: false)])
flight_programs = [lockstepd_exe, lockstep_exe, troubles_lib]

test('flight_recorder', python, args: [files('recorder_test.py'), flight_programs], suite: 'preload', timeout: 600)
test('flight_secrets', python, args: [files('secrets_test.py'), flight_programs], suite: 'process', timeout: 600)
test('flight_lives', python, args: [files('lives_test.py'), flight_programs, '15'], suite: 'preload', timeout: 600)
test('flight_lives_90', python, args: [files('lives_test.py'), flight_programs, '90', '2'], suite: 'long', timeout: 1800)
test('flight_page', python, args: [files('page_test.py'), flight_programs], suite: 'long', timeout: 600)
test('flight_renewal', python, args: [files('renewal_test.py'), flight_programs, 'OneMember', 'ThreeMembers'], suite: 'preload', timeout: 600)
test('flight_renewal_crash', python, args: [files('renewal_test.py'), flight_programs, 'LateCrash'], suite: 'long', timeout: 900)
test('flight_renewal_drive', python, suite: 'long', timeout: 900,
  args: [files('renewal_drive_test.py'), flight_programs, meson.project_source_root() / 'build/etcd-3.7/source', '20'])
