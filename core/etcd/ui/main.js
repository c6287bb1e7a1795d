// The periodic refresh and the event handlers.
'use strict';

// Runs `work` and shows any error in the element with the id `place`.
async function guarded(place, work) {
  try {
    await work();
  } catch (error) {
    byId(place).textContent = error.name === 'TimeoutError' ? 'The request timed out.' : error.message;
    if (/user name is empty|invalid auth token/.test(error.message)) showLogin();
  }
}

function showLogin() {
  token = '';
  byId('login').hidden = false;
}

async function fetchAlarms(members) {
  const response = await callApi('maintenance/alarm');
  return (response.alarms || []).map((alarm) => ({
    kind: alarm.alarm, member: members.find((member) => member.id === alarm.memberID)?.name || 'a member'}));
}

let isMetricsOnly = false;  // true on a port without the JSON gateway

async function refresh() {
  try {
    const stats = await refreshCharts();
    const facts = {
      hasLeader: stats.has_leader, members: [], alarms: [], used: stats.store_bytes, quota: stats.quota_bytes,
      descriptors: stats.descriptors, descriptorsMax: stats.descriptors_max, repairs: stats.repairs, howToFreeSpace: 'Compact old revisions',
      ownCauses: stats.standby ? [standbyCause(stats.standby)] : []};
    isStandby = Boolean(stats.standby);
    byId('where').textContent = location.host;
    if (!isMetricsOnly && byId('login').hidden) {
      try {
        const seen = await refreshMembers(stats, (status) => [status ? status.version : '–']);
        Object.assign(facts, {members: seen.members, hasLeader: seen.hasLeader || facts.hasLeader, alarms: await fetchAlarms(seen.members)});
      } catch (error) {
        if (/user name is empty|invalid auth token/.test(error.message)) showLogin();
        else if (error instanceof SyntaxError || /Not Found|404/.test(error.message)) isMetricsOnly = true;
        else if (!/permission denied/.test(error.message)) throw error;
      }
    }
    if (!isMetricsOnly && byId('login').hidden) {
      await refreshLoad(stats.store_bytes).catch((error) => { byId('slowest-found').textContent = error.message; });
    }
    for (const section of document.querySelectorAll('.with-keys')) section.hidden = isMetricsOnly || !byId('login').hidden;
    showVerdict(facts);
  } catch {
    showUnreachable();
  }
  setTimeout(refresh, REFRESH_INTERVAL_MS);
}

byId('login').addEventListener('submit', (event) => {
  event.preventDefault();
  const form = event.target;
  guarded('login-error', async () => {
    byId('login-error').textContent = '';
    const response = await callApi('auth/authenticate', {name: form.user.value, password: form.password.value});
    token = response.token;
    form.password.value = '';
    form.hidden = true;
  });
});
byId('search').addEventListener('submit', (event) => {
  event.preventDefault();
  guarded('found', () => searchKeys(event.target.prefix.value, event.target.revision.value));
});
byId('more').addEventListener('click', () => guarded('found', showMore));
byId('measure').addEventListener('submit', (event) => {
  event.preventDefault();
  guarded('sizes-found', () => measure(event.target.prefix.value));
});
byId('list-leases').addEventListener('click', () => guarded('leases-found', showLeases));
refresh();
