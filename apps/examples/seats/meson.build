# The tenant of docs/service/raw-state-machine.md.
seatsd_exe = executable('seatsd', 'seatsd.cc', implicit_include_directories: false, dependencies: [plain_server_dep, io_real_dep, without_lines])
seats_sim_exe = executable('seats_sim', 'seats_sim.cc', cpp_args: '-DSEATS_BUILD="' + build_text + '"', implicit_include_directories: false,
  dependencies: [runs_dep, without_lines])
test('seats_sim', simulate, suite: 'sim', timeout: 300, args: [seats_sim_exe, '10'])

# With a bug in PlainServer, which the judge must find. This plain_server.cc takes the place of the library's.
seats_stale = custom_target('seats_stale', input: '../../../core/peer/plain_server.cc', output: 'seats_stale.cc',
  command: [python, files('../plant.py'), 'stale', '@INPUT@', '@OUTPUT@'])
seats_sim_stale_exe = executable('seats_sim_stale', seats_stale, 'seats_sim.cc', cpp_args: '-DSEATS_BUILD="' + build_text + '"',
  implicit_include_directories: false, dependencies: [runs_dep, without_lines])
test('seats_mistake_stale', python, suite: 'sim', timeout: 300, args: [files('../mistakes_test.py'), seats_sim_stale_exe, 'seats'])
