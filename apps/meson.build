# The only place where a world is chosen. First the libraries, which another project can use too.
subdir('runs')
subdir('client')
if yaml_dep.found()
  subdir('flight')
  subdir('settings')
  subdir('flight/replay')
  subdir('flight/incident')
  subdir('dump')
  subdir('archive')
  subdir('daemon')
  # What a user's service gets: the libraries without their compiler flags. The compiler searches a system
  # directory last, so a project's own "core/..." and "io/..." headers win.
  public_service_dep = declare_dependency(include_directories: include_directories('..', is_system: true),
    dependencies: [protobuf_dep, declare_dependency(dependencies: [daemon_dep, client_dep]).partial_dependency(links: true, link_args: true)])
  if rapidcheck_dep.found()
    subdir('simulation')
    public_simulation_dep = declare_dependency(dependencies: [public_service_dep, simulation_dep.partial_dependency(links: true, link_args: true)])
  endif
endif

if not is_subproject
  subdir('lockstepd')
  subdir('lockstep')
  subdir('examples')
  subdir('dump/testing')
  subdir('packages')
endif
