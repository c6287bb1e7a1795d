# The commands that run scenarios, for the tool and for the simulators of other state machines.
runs_deps = [sim_dep, io_real_dep, json_dep]
# The page of a report stands in the program, so that the program needs no files. The parts of the script follow each other.
page_scripts = ['data.js', 'state.js', 'view.js', 'diagram.js', 'overview.js', 'panels.js', 'steps.js', 'cause.js', 'service.js', 'main.js']
page_script_files = files()
page_script_paths = []
foreach name : page_scripts
  page_script_files += files('page' / name)
  page_script_paths += meson.current_source_dir() / 'page' / name
endforeach
page_assets = custom_target('page_assets',
  output: 'page_assets.cc',
  command: [find_program('python3'), files('page/embed.py'), '@OUTPUT@', 'kHtml=' + meson.current_source_dir() / 'page/page.html',
    'kStyle=' + meson.current_source_dir() / 'page/page.css', 'kScript=' + ','.join(page_script_paths),
    'kCampaignStyle=' + meson.current_source_dir() / 'campaign/page.css',
    'kGlossary=' + meson.project_source_root() / 'docs/reference/glossary.md', 'kMarks=' + meson.project_source_root() / 'core/base/mark.h'],
  depend_files: files('page/embed.py', 'page/page.html', 'page/page.css', 'campaign/page.css', '../../../docs/reference/glossary.md', '../../../core/base/mark.h') + page_script_files)
# Flags, help and the progress line, for commands that need no simulator too.
cli_lib = static_library('lockstep_cli', 'command_table.cc', 'flags.cc', 'progress_line.cc', 'stderr_tap.cc', 'time_text.cc', kwargs: judge_settings, dependencies: base_dep)
cli_dep = declare_dependency(link_with: cli_lib, include_directories: root_inc, dependencies: base_dep)
runs_lib = static_library('lockstep_runs', 'arguments.cc', 'compare_command.cc', 'files.cc', 'sweep_batch.cc', 'isolated_run.cc', 'rare_probes.cc', 'marks.cc', 'program.cc', 'report_command.cc',
  'report_data.cc', 'report_page.cc', 'report_text.cc', 'sim_command.cc', 'trace_commands.cc', 'until_command.cc', 'up_to_crash.cc', page_assets,
  'child_process.cc', 'isolated_shrink.cc', 'run_pool.cc',
  'campaign/campaign_command.cc', 'campaign/cause.cc', 'campaign/directory.cc', 'campaign/earlier.cc', 'campaign/examination.cc',
  'campaign/blind_spots.cc', 'campaign/junit.cc', 'campaign/merge_command.cc', 'campaign/merged.cc', 'campaign/page.cc', 'campaign/probes.cc',
  'campaign/results.cc', 'campaign/search.cc', 'campaign/shard.cc', 'campaign/summary.cc',
  kwargs: judge_settings, dependencies: runs_deps + [cli_dep])
runs_dep = declare_dependency(link_with: runs_lib, include_directories: root_inc, dependencies: runs_deps + [cli_dep])

libraries_text = 'sqlite @0@, nghttp2 @1@'.format(sqlite_dep.version(), nghttp2_dep.version())
# For the examples that name their own build. Other programs use apps/lib/hosting/settings/release.h, which adds the commit.
build_text = 'lockstep @0@, @1@'.format(meson.project_version(), libraries_text)

test('runs', executable('runs_test', 'command_table_test.cc', 'flags_test.cc', 'marks_test.cc', 'progress_line_test.cc', 'report_data_test.cc', 'stderr_tap_test.cc', 'up_to_crash_test.cc',
  'child_process_test.cc', 'campaign/blind_spots_test.cc', 'campaign/cause_test.cc', 'campaign/merged_test.cc', implicit_include_directories: false, dependencies: [runs_dep, test_dep]))
