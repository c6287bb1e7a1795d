# What the programs share, and what a user's daemon and simulator link.
subdir('runs')
subdir('client')
if yaml_dep.found()
  subdir('flight')
  subdir('settings')
  # The commands that read an archive, a member's data or a recording. The tool and each service's daemon have them.
  commands_deps = [archive_dep, service_dep, client_dep, settings_dep, cli_dep]
  commands_lib = static_library('lockstep_commands',
    'archive/commands.cc', 'archive/list.cc', 'archive/restore.cc', 'archive/session.cc', 'archive/bisect.cc', 'archive/rehearse.cc',
    'archive/service_archive.cc',
    'dump/backups.cc', 'dump/database.cc', 'dump/dump_command.cc', 'dump/json_output.cc', 'dump/options.cc', 'dump/read_only_disk.cc',
    'dump/paced_vfs.cc', 'dump/row_sorter.cc', 'dump/sql_columns.cc', 'dump/sqlite_output.cc', 'dump/stopped_member.cc',
    'evolution/edit_command.cc', 'evolution/edit_file.cc', 'evolution/last_reads.cc', 'evolution/schema_command.cc',
    'evolution/scratch_service.cc', 'evolution/text_file.cc', 'evolution/upgrade_check.cc', 'evolution/upgrade_command.cc',
    'flight/replay/arguments.cc', 'flight/replay/child_text.cc', 'flight/replay/job_threads.cc', 'flight/replay/player.cc',
    'flight/replay/replay_command.cc', 'flight/replay/replayed_state.cc', 'flight/replay/scratch_files.cc',
    kwargs: judge_settings, dependencies: commands_deps)
  commands_dep = declare_dependency(link_with: commands_lib, include_directories: root_inc, dependencies: commands_deps)
  subdir('flight/incident')
  subdir('daemon')
  # What a user's service gets: the libraries without their compiler flags. The compiler searches a system
  # directory last, so a project's own "core/..." and "io/..." headers win.
  public_service_dep = declare_dependency(include_directories: include_directories('../..', is_system: true),
    dependencies: [protobuf_dep, declare_dependency(dependencies: [serve_dep, embedded_dep, client_dep]).partial_dependency(links: true, link_args: true)])
  if rapidcheck_dep.found()
    subdir('simulation')
    public_simulation_dep = declare_dependency(dependencies: [public_service_dep, simulation_dep.partial_dependency(links: true, link_args: true)])
  endif
endif
