# The libraries of the framework, in three parts. Each part needs those before it, and symbols_test.py finds a missing library.
# The linker takes a template's instance from the first object that has it, so what a service's daemon needs comes first.
framework_parts = {
  'service': [
    base_lib, api_lib, io_lib, io_real_lib, wal_lib, sqlite_backend_lib, raft_lib, replica_lib, rpc_lib, peer_lib, node_lib,
    public_lib, sessions_lib, service_lib, service_client_lib, service_messages_lib,
    cli_lib, flight_files_lib, settings_lib, release_lib, start_lib, hosting_lib, service_program_lib, serve_lib, embedded_lib,
    endpoint_lib, client_lib, archive_lib, commands_lib,
  ],
}
if rapidcheck_dep.found()
  framework_parts += {
    'simulation': [
      reference_lib, unit_run_lib,
      io_sim_lib, sim_lib, sim_node_lib, sim_service_lib, runs_lib, incident_lib, simulation_lib, property_lib,
    ],
    'lockstep': [mvcc_lib, bbolt_lib, etcd_lib, sim_etcd_lib],
  }
endif

# Meson could bundle libraries itself, but version 1.0 miscounts the objects of a unity library whose number of files is a multiple of
# the unity size.
merge_archives = [find_program('python3'), files('merge_archives.py'), find_program('ar'), '@OUTPUT@', '@INPUT@']

# The package has one archive. A CMake project gets one for each part, so that it compiles only the parts that it links.
framework_libs = []
foreach part, libraries : framework_parts
  framework_libs += libraries
  if get_option('for_cmake')
    custom_target(part, output: 'liblockstep_' + part + '.a', input: libraries, command: merge_archives)
  endif
endforeach

framework_requires = []
foreach line : import('fs').read('modules.txt').split('\n')
  if not line.startswith('#') and line.contains(' linked ')
    framework_requires += line.split()[0]
  endif
endforeach
