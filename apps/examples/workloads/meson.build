# Workloads of others on our etcd, one file each (docs/replace-etcd/testing-clients.md): NAME_sim.cc becomes the simulator NAME_sim.
workloads = ['queue', 'tickets', 'lock']

workload_args = '-DWORKLOAD_BUILD="' + build_text + '"'
workload_deps = [sim_etcd_dep, runs_dep]
foreach name : workloads
  workload_exe = executable(name + '_sim', name + '_sim.cc', cpp_args: workload_args, implicit_include_directories: false, dependencies: [workload_deps, without_lines])
  test(name + '_sim', simulate, suite: 'sim', timeout: 300, args: [workload_exe, '10'])
  test(name + '_sim_long', workload_exe, suite: 'long', timeout: 1800, is_parallel: false,
    args: ['sim', '--seeds', '1001..1200', '--jobs', '2', '--twice', '--traces', meson.current_build_dir()])
endforeach

# The queue with a planted bug, which its own check must find.
queue_repeats = custom_target('queue_repeats', output: 'queue_repeats.cc', depfile: 'queue_repeats.d',
  command: [plant, 'sim/bugs/low_level/queue-job-is-repeated.patch', 'apps/examples/workloads/queue_sim.cc'])
queue_sim_repeats_exe = executable('queue_sim_repeats', queue_repeats, cpp_args: workload_args, implicit_include_directories: false,
  dependencies: [workload_deps, without_lines])
