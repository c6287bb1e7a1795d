# The replays of the regression traces (README.md). Each entry may have these keys:
#
#   simulator          the program that replays it; the default is lockstep
#   env                its variables, for a simulator that has several services
#   probe, exemption   what the replay must reach
#   is_slow            it has the second suite `slow`
regression_traces = {
  # A planted bug names each of these.
  'archive/seed-13189769494790-store-without-checkpoint-on-full-disk': {},
  'archive/seed-5176950141272-stuck-member-hides-a-gap': {},
  'cluster/seed-11993593859173-forwarded-proposal-beyond-the-uncommitted-limit': {},
  'cluster/seed-15876625385392-backup-of-a-stale-page': {},
  'cluster/seed-4607977810738-builder-kept-during-compression': {},
  'cluster/seed-54-full-disk-and-full-segment': {},
  'cluster/seed-886700566596-disk-hangs-before-the-first-publication': {},
  'cluster/suspended-leader-renews-for-a-lock': {},
  'crashes/seed-9649203211991-restart-before-readiness': {'simulator': features_sim_exe},
  'life/seed-1-restore-without-origin': {'simulator': profiles_sim_exe, 'env': ['TOTALS=1']},
  'life/seed-13244693409995-leader-needs-its-damaged-voter': {'is_slow': true},
  'life/seed-16882280004331-record-outlives-its-store': {'simulator': keys_sim_exe, 'is_slow': true},
  'life/seed-2848106297959-backup-of-a-new-cluster': {'simulator': accounts_sim_exe, 'is_slow': true},
  'membership/seed-13262-two-hanging-take-all-snapshots': {},
  'repair/seed-100338-snapshot-of-a-reverted-store': {},
  'repair/seed-10687288631620-snapshot-of-an-empty-store': {},
  'repair/seed-14330001918727-lost-commit-returns': {},
  'repair/seed-3083801485400-pending-record-misread': {},
  'repair/seed-55500020-damage-found-by-the-replay': {},
  'service/seed-102200067-hash-between-the-notice-and-the-fence': {'simulator': features_sim_exe},
  'single/seed-2-volume-truncated-after-a-commit': {},
  'single/seed-25-newest-range-called-compacted': {},
  'single/seed-2580-stale-page-under-a-reader': {},
  'single/seed-7101484-probe-right-after-a-failure': {},
  'sparse/seed-10764033310213-quota-alarm-lost-with-the-leader': {},
  'sparse/seed-12088436797383-publication-lost-with-the-leader': {},

  # In these runs the members are right, and an oracle must not blame them.
  # A forwarded write waits for a leadership transfer to a stopped member.
  'checks/seed-16570138507729-forwarded-write-waits-for-a-transfer': {'probe': 'transfer_given_up', 'exemption': 'hindered_by_transfer'},
  # A restarted member waits for the hash of a member behind a partition.
  'checks/seed-7063626646125-initial-check-waits-for-a-peer': {'exemption': 'initial_check_waits_for_all'},
  # HashKV of a store that has missed a write differs from the model.
  'cluster/seed-9423772670957-hash-of-a-stale-page': {'exemption': 'hash_of_damaged_store'},
  # A member whose state is too old for its build applies nothing while it waits for its peers.
  'life/seed-13856658402314-old-state-applies-nothing': {'simulator': profiles_sim_exe, 'exemption': 'hindered_by_old_state'},
  # A transfer to a member that is cut off holds back the write by which another member becomes ready.
  'life/seed-4023424320419-transfer-holds-a-publication-back':
    {'probe': 'transfer_waits_for_log', 'exemption': 'hindered_by_transfer', 'is_slow': true},
  # Members refuse a stream in turn.
  'service/seed-4650393116193-stream-refused-in-turn':
    {'simulator': features_sim_exe, 'exemption': 'streams_with_memory_limit', 'is_slow': true},
}

# Other tests use these as input.
sample_traces = [
  'cluster/seed-39-hanging-leader',  # the report page, in property_tests/process/browser
  'membership/seed-830-removed-id-added-again',  # `replay --until`, in apps/lockstep
  'service/queue-with-protobuf-3.21',  # `service_trace`, in apps/examples/queue
  'service/seed-10729112423505-local-call-at-a-learner',  # `local_call_at_a_learner`, in apps/examples/queue
]

probed_traces = []
foreach name, trace : regression_traces
  to_reach = []
  foreach kind : ['probe', 'exemption']
    if kind in trace
      to_reach += ['--' + kind, trace[kind]]
    endif
  endforeach
  if to_reach.length() > 0
    probed_traces += name
  endif
  test('replay ' + name, python, env: trace.get('env', []), suite: trace.get('is_slow', false) ? ['sim', 'slow'] : 'sim',
    args: [files('replay_test.py'), trace.get('simulator', lockstep_exe), files(name + '.trace.json'), to_reach])
endforeach

test('trace_purposes', python, suite: 'tree', args: [files('purpose_test.py'), meson.project_source_root(),
  '--replayed', regression_traces.keys(), '--probed', probed_traces, '--samples', sample_traces])
