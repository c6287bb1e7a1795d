jobs_proto = custom_target('jobs_proto', input: 'jobs.proto', output: ['jobs.pb.cc', 'jobs.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir(), '@OUTDIR@', 'jobs.proto'])
jobs_dep = declare_dependency(link_with: static_library('jobs', jobs_proto, dependencies: protobuf_dep), sources: jobs_proto[1],
  include_directories: '.')

# It keeps its line numbers, because docs/operating/crashes.md shows addr2line with it.
queued_exe = executable('queued', 'main.cc', dependencies: [jobs_dep, daemon_dep])
queue_exe = executable('queue', 'client_main.cc', dependencies: [jobs_dep, client_dep, without_lines])
jobs_sim_exe = executable('jobs_sim', 'sim_main.cc', dependencies: [jobs_dep, simulation_dep, without_lines], override_options: light_optimization)

test('jobs_property', executable('queue_test', 'queue_test.cc', dependencies: [jobs_dep, simulation_dep, test_dep]))
test('jobs_sim', simulate, suite: 'sim', timeout: 300, args: [jobs_sim_exe, '20'])
test('service_trace', jobs_sim_exe, suite: 'sim', args: ['replay', files('../../../traces/service/queue-with-protobuf-3.21.trace.json')])
# The trace has one call, in the process of a learner. It waits until its timeout, and no oracle may object.
test('local_call_at_a_learner', jobs_sim_exe, suite: 'sim',
  args: ['replay', files('../../../traces/service/seed-10729112423505-local-call-at-a-learner.trace.json')])
test('jobs_sim_long', jobs_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '21..500', '--jobs', '2', '--traces', meson.current_build_dir()])
