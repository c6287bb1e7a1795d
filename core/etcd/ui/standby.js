// A standby's part of the health summary.
'use strict';

let isStandby = false;  // such a cluster serves only serializable reads

const STANDBY_LAG_SECONDS_MAX = 10;

function standbyCause(standby) {
  const cause = (level, what, help) => ({level, what, help});
  const lag = standby.lag_seconds === undefined ? "The leader's page shows the lag."
    : `The lag is ${counted(standby.lag_revisions, 'revision')} and at most ${standby.lag_seconds.toFixed(1)} s.`;
  const state = lag + (standby.verified_revision > 0 ? ` The hashes were equal at revision ${grouped(standby.verified_revision)}.` : '');
  if (standby.problem === 'stopped') return cause('bad', 'The standby has stopped following its source', `Cause: ${standby.reason}.`);
  if (standby.problem === 'differs') return cause('bad', 'The standby differs from its source', `Cause: ${standby.reason}.`);
  if (!['copying', 'following'].includes(standby.phase)) {
    return cause('bad', 'A promotion is unfinished, so the source may be refusing writes',
        'Unless `lockstep promote` is still running, run it again, with or without --abort.');
  }
  if (standby.problem) return cause('open', 'The standby cannot follow its source', `Cause: ${standby.reason}. ${state}`);
  if (standby.phase === 'copying') return cause('open', 'The standby is copying its source', 'It serves no keys until the copy is complete.');
  if (standby.lag_seconds > STANDBY_LAG_SECONDS_MAX) return cause('open', 'The standby lags behind its source', state);
  return cause('good', 'This cluster is a standby, and follows its source', state);
}
