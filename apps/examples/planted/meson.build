# One program has all the bugs of plant.py's SWITCHED. Its own copy of the framework and of bank.cc takes the place of the libraries'.
planted_source = custom_target('planted_source', output: 'planted.cc', depfile: 'planted.d',
  command: [python, files('../plant.py'), '--switched', meson.project_source_root(), '@OUTPUT@', '@DEPFILE@'])
planted_sim_exe = executable('planted_sim', planted_source, service_ui_assets, implicit_include_directories: false,
  dependencies: [jobs_dep, bank_dep, ledger_dep, orders_dep, features_dep, simulation_dep, without_lines], override_options: light_optimization)

# Bugs of the framework. For each: the oracle that must find it, and the suite.
foreach bug, expected : {
  'old-stamp': ['linearizability', 'sim'],
  'coarse-stamp': ['timers', 'long'],
  'timer-is-late': ['steady progress', 'long'],
  'writes-never-woken': ['steady progress', 'long'],
  'one-tick': ['timers', 'long'],
  'again': ['linearizability', 'sim'],
  'new-session': ['retries', 'long'],
  'snapshot-wakes-none': ['waiting calls', 'long'],
  'garbage-stays': ['store', 'long'],
  'erased-row-is-cached': ['linearizability', 'long'],
  'ledger-eviction-loses-id': ['recovery', 'sim'],
  'ledger-old-value-is-cached': ['state hash', 'long'],
  'ledger-drop-from-sealed-batch': ['state hash', 'long'],
  'ledger-sealed-rows-not-read': ['recovery', 'long'],
  'ledger-last-pack-is-lost': ['recovery', 'long'],
  'ledger-pack-loses-neighbours': ['recovery', 'long'],
  'bank-rollback-keeps-value': ['state hash', 'long'],
  'bank-rollback-loses-id': ['recovery', 'long'],
  'bank-rollback-keeps-garbage': ['process', 'long'],
  'no-read-index': ['linearizability', 'long'],
  'bank-no-rollback': ['linearizability', 'long'],
  'features-stream-is-late': ['steady progress', 'long'],
  'features-stream-repeats': ['streams', 'long'],
  'features-empty-scan': ['streams', ['sim', 'slow']],
  'features-erase-wakes-none': ['streams', 'long'],
  'features-no-read-index': ['streams', 'long'],
  'features-blocked-for-ever': ['streams', 'long'],
  'features-dropped-message': ['streams', 'long'],
  'features-resumes-from-start': ['streams', 'long'],
  'features-ignores-position': ['linearizability', 'long'],
  'features-old-outbox-cursor': ['outboxes', 'long'],
  'features-no-retry': ['outboxes', 'long'],
  'features-key-per-attempt': ['outboxes', 'sim'],
  'features-request-stays': ['linearizability', 'long'],
  'features-old-entry-stays': ['indexes', 'long'],
  'features-fill-skips-row': ['indexes', 'long'],
  'features-not-unique': ['indexes', 'long'],
  'features-hook-runs-again': ['linearizability', 'long'],
  'orders-stream-let-in': ['streams', 'long'],
}
  test('planted_' + bug, python, suite: expected[1], timeout: 900, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, expected[0], 'cluster'])
endforeach

# These need handlers that crash.
foreach bug, oracle : {
  'features-replay-is-proof': 'crashed handlers',
  'features-silence-is-proof': 'crashed handlers',
  'features-own-proof-for-all': 'crashed handlers',
  'features-retry-at-once': 'crashed handlers',
  'features-skip-needs-record': 'crashed handlers',
  'skips-whole-tick': 'linearizability',
  'features-reads-not-counted': 'crashed handlers',
  'features-kills-not-noted': 'crashed handlers',
  'features-one-kill-blocks': 'crashed handlers',
  'features-kills-add-up': 'crashed handlers',
  'features-enabled-too-early': 'crashed handlers',
}
  test('planted_' + bug, python, suite: 'long', timeout: 900, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, oracle, 'crashes'])
endforeach

# These need upgrades or restores. The oracle `process` is the service's own assertion.
foreach bug, oracle : {
  'accounts-index-looks-empty': 'process',
  'accounts-row-looks-empty': 'process',
  'accounts-versions-share-entry': 'handlers',
  'accounts-fill-not-resumed': 'backups',
  'accounts-hook-not-retried': 'progress',
  'accounts-version-ignores-alarm': 'kept work',
  'accounts-timers-lose-deadline': 'kept work',
  'accounts-failed-work-dropped': 'kept work',
  'accounts-failed-work-hidden': 'metrics',
  'accounts-lagging-lacks-method': 'linearizability',
  'accounts-held-copy-delivers': 'backups',
  'accounts-stream-crosses-restore': 'backups',
  'profiles-schema-not-compared': 'level',
  'profiles-replay-not-checked': 'builds',
  'profiles-replay-is-stored': 'state hash',
  'profiles-index-not-sampled': 'builds',
  'profiles-old-state-runs': 'builds',
  'profiles-drop-ignores-work': 'linearizability',
  'profiles-drop-keeps-deadlines': 'backups',
  'profiles-drop-is-not-erased': 'kept work',
  'profiles-retired-method-runs': 'linearizability',
  'profiles-edit-overwrites': 'store',
  'keys-header-is-ignored': 'retries',
  'keys-shared-by-callers': 'linearizability',
  'keys-request-not-compared': 'linearizability',
  'keys-evicted-when-full': 'linearizability',
  'keys-expire-early': 'retries',
  'keys-index-not-loaded': 'process',
  'keys-timer-stops': 'process',
  'keys-index-sampled-once': 'builds',
  'features-keeps-foreign-position': 'backups',
  'reminders-failed-timer-stays': 'store',
  'reminders-failed-timer-is-lost': 'kept work',
  'reminders-confirmed-error-runs': 'crashed handlers',
  'reminders-exception-is-stored': 'state hash',
  'reminders-ticks-ignore-limits': 'limits',
  'reminders-restore-loses-level': 'backups',
  'reminders-old-command-runs': 'retries',
  'reminders-storing-is-skipped': 'crashed handlers',
  'totals-version-overtakes-task': 'backups',
  'totals-restore-overtakes-task': 'backups',
  'totals-restore-skips-version': 'backups',
  'stock-version-overtakes-migration': 'backups',
  'stock-copy-misses-erasure': 'migrations',
  'stock-copy-overwrites': 'migrations',
  'stock-rewrite-converts-twice': 'migrations',
  'stock-rewrite-shows-old-row': 'migrations',
  'stock-copy-not-sampled': 'builds',
  'stock-fallback-not-agreed': 'linearizability',
  'stock-late-hook-accepted': 'builds',
  'stock-finalization-ignored': 'level',
  'last-profiles-edit-skips-index': 'store',
  'last-profiles-edit-creates-nothing': 'store',
}
  test('planted_' + bug, python, suite: 'long', timeout: 900, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, oracle, 'life'])
endforeach

test('planted_trusts-any-state', python, suite: 'sim', timeout: 900, env: {'LOCKSTEP_BUG': 'trusts-any-state'},
  args: [files('../mistakes_test.py'), planted_sim_exe, 'crashed handlers', 'divergence'])
foreach bug, oracle : {'corrupt-backup-not-marked': 'backups', 'archive-keeps-diverged-base': 'archive'}
  test('planted_' + bug, python, suite: 'long', timeout: 900, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, oracle, 'divergence'])
endforeach

foreach bug : ['archive-grows-when-idle', 'archive-end-always-in-doubt']
  test('planted_' + bug, python, suite: 'long', timeout: 900, env: {'LOCKSTEP_BUG': bug},
    args: [files('../mistakes_test.py'), planted_sim_exe, 'archive', 'archive'])
endforeach

test('service_bugs', python, args: [files('service_bugs_test.py'), planted_sim_exe, 'PropertyTest'], timeout: 120)
test('service_findings', python, args: [files('service_bugs_test.py'), planted_sim_exe, 'FindingsTest'], suite: ['process', 'slow'], timeout: 300)
test('service_bugs_simulated', python, args: [files('service_bugs_test.py'), planted_sim_exe, 'SimulationTest'], suite: 'long', timeout: 1200)
