// The periodic refresh and the event handlers.
'use strict';

let isMetricsOnly = false;  // true on a port without the JSON gateway

// Returns no members if this port or this user cannot list them.
async function listMembers(stats) {
  if (isMetricsOnly) return [];
  try {
    return (await refreshMembers(stats)).members;
  } catch (error) {
    if (error instanceof SyntaxError || error.status === 404) isMetricsOnly = true;
    if (error.status === 401) {
      byId('login').hidden = false;
      if (token) byId('login-note').textContent = 'The service does not accept this token.';
    }
    return [];
  }
}

async function refresh() {
  try {
    const [stats, metrics] = await Promise.all([fetchJson('/ui/figures'), fetchMetrics()]);
    const [own, agreed] = [Number(metrics.samples('lockstep_service_info')[0].labels.version), metrics.sum('lockstep_service_version')];
    byId('where').textContent = `${stats.service} version ${own}${own === agreed ? '' : ` (the cluster is at version ${agreed})`} at ${location.host}`;
    showMethods(stats, metrics);
    const [members, readiness] = await Promise.all([listMembers(stats), stats.has_leader ? readinessCauses() : []]);
    byId('members-section').hidden = members.length === 0;
    showTables(stats, metrics, stats.shows_rows && !isMetricsOnly);
    showVerdict({
      hasLeader: stats.has_leader, members, alarms: alarmsOf(metrics, members), used: stats.store_bytes, quota: stats.quota_bytes,
      descriptors: metrics.sum('process_open_fds'), descriptorsMax: metrics.sum('process_max_fds'), repairs: stats.repairs,
      howToFreeSpace: 'Erase rows', ownCauses: [...serviceCauses(metrics), ...readiness, ...(members.length === 0 ? peerCauses(metrics) : [])]});
  } catch {
    showUnreachable();
  }
}

// The second reading comes early, because rates need two.
async function keepRefreshing(pauseMs) {
  await refresh();
  setTimeout(keepRefreshing, pauseMs, REFRESH_INTERVAL_MS);
}

byId('login').addEventListener('submit', (event) => {
  event.preventDefault();
  token = 'Bearer ' + event.target.elements.token.value.trim();
  event.target.reset();
  event.target.hidden = true;
  refresh();
  if (listing) listRows(listing.table);
});
byId('search').addEventListener('submit', (event) => {
  event.preventDefault();
  listRows(listing.table);
});
byId('more').addEventListener('click', showMoreRows);
keepRefreshing(1000);
