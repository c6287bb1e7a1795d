jobs_sim_proto = custom_target('jobs_sim_proto', input: '../jobs.proto', output: ['jobs.pb.cc', 'jobs.pb.h'],
  command: api_generate + [protoc, meson.current_source_dir() / '..', '@OUTDIR@', 'jobs.proto'])
jobs_workload_lib = static_library('jobs_workload', 'workload.cc', jobs_sim_proto, dependencies: sim_service_dep,
  override_options: light_optimization)
jobs_workload_dep = declare_dependency(link_with: jobs_workload_lib, dependencies: [sim_service_dep, runs_dep])

jobs_sim_exe = executable('jobs_sim', 'main.cc', cpp_args: example_build, dependencies: jobs_workload_dep)
test('jobs_sim', jobs_sim_exe, suite: 'sim', timeout: 300, is_parallel: false,
  args: ['sim', '--seeds', '1..20', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
test('jobs_sim_long', jobs_sim_exe, suite: 'long', timeout: 1800, is_parallel: false,
  args: ['sim', '--seeds', '21..500', '--jobs', '2', '--traces', meson.current_build_dir()])
