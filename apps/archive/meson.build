# The commands that read an archive. `lockstep archive follow` is in apps/lockstep/archive.
archive_commands_deps = [archive_dep, service_dep, endpoint_dep, settings_dep, cli_dep]
archive_commands_lib = static_library('lockstep_archive_commands',
  'commands.cc', 'list.cc', 'restore.cc', 'session.cc', 'bisect.cc', 'rehearse.cc', 'service_archive.cc',
  kwargs: judge_settings, dependencies: archive_commands_deps)
archive_commands_dep = declare_dependency(link_with: archive_commands_lib, include_directories: root_inc, dependencies: archive_commands_deps)
