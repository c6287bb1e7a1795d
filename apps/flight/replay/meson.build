# The replay of flight recordings.
playback_deps = [settings_dep, flight_dep, cli_dep]
playback_lib = static_library('lockstep_playback',
  'arguments.cc', 'child_text.cc', 'job_threads.cc', 'player.cc', 'replay_command.cc', 'replayed_state.cc', 'scratch_files.cc',
  kwargs: judge_settings, dependencies: playback_deps)
playback_dep = declare_dependency(link_with: playback_lib, include_directories: root_inc, dependencies: playback_deps)
