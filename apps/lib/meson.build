# What the programs share, and what a user's daemon and simulator link.
subdir('runs')
subdir('client')
if yaml_dep.found()
  subdir('flight')
  subdir('hosting/settings')
  # The commands that read an archive, a member's data or a recording. The tool and each service's daemon have them.
  commands_deps = [archive_dep, service_dep, client_dep, settings_dep, cli_dep]
  commands_lib = static_library('lockstep_commands',
    'archive/commands.cc', 'archive/list.cc', 'archive/restore.cc', 'archive/session.cc', 'archive/bisect.cc', 'archive/rehearse.cc',
    'archive/row_change.cc', 'archive/service_archive.cc',
    'hosting/dump/backups.cc', 'hosting/dump/database.cc', 'hosting/dump/dump_command.cc', 'hosting/dump/json_output.cc', 'hosting/dump/options.cc', 'hosting/dump/read_only_disk.cc',
    'hosting/dump/paced_vfs.cc', 'hosting/dump/row_sorter.cc', 'hosting/dump/sql_columns.cc', 'hosting/dump/sqlite_output.cc', 'hosting/dump/stopped_member.cc',
    'hosting/evolution/edit_command.cc', 'hosting/evolution/edit_file.cc', 'hosting/evolution/last_reads.cc', 'hosting/evolution/schema_command.cc',
    'hosting/evolution/scratch_service.cc', 'hosting/evolution/text_file.cc', 'hosting/evolution/upgrade_check.cc', 'hosting/evolution/upgrade_command.cc',
    'hosting/replay/arguments.cc', 'hosting/replay/child_text.cc', 'hosting/replay/job_threads.cc', 'hosting/replay/player.cc',
    'hosting/replay/replay_command.cc', 'hosting/replay/replayed_state.cc', 'hosting/replay/scratch_files.cc',
    kwargs: judge_settings, dependencies: commands_deps)
  commands_dep = declare_dependency(link_with: commands_lib, include_directories: root_inc, dependencies: commands_deps)
  subdir('flight/incident')
  subdir('hosting/daemon')
  # What a user's service gets: the libraries without their compiler flags. The compiler searches a system
  # directory last, so a project's own "core/..." and "io/..." headers win.
  public_service_dep = declare_dependency(include_directories: include_directories('../..', is_system: true),
    dependencies: [protobuf_dep, declare_dependency(dependencies: [serve_dep, embedded_dep, client_dep]).partial_dependency(links: true, link_args: true)])
  if rapidcheck_dep.found()
    subdir('simulation')
    public_simulation_dep = declare_dependency(dependencies: [public_service_dep, simulation_dep.partial_dependency(links: true, link_args: true)])
  endif
endif
