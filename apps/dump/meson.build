# `PROGRAM dump`. Its tests need the daemon, so they are in testing/.
dump_deps = [service_dep, client_dep, settings_dep, cli_dep]
dump_lib = static_library('lockstep_dump', 'backups.cc', 'database.cc', 'dump_command.cc', 'json_output.cc', 'options.cc',
  'read_only_disk.cc', 'row_sorter.cc', 'sql_columns.cc', 'sqlite_output.cc', 'stopped_member.cc',
  kwargs: judge_settings, dependencies: dump_deps)
dump_dep = declare_dependency(link_with: dump_lib, include_directories: root_inc, dependencies: dump_deps)
