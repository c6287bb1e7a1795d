// The busiest and largest key prefixes, the slowest requests, and slow watchers.
'use strict';

const SHARE_MIN = 0.03;  // smaller prefixes are summed up as "other keys"
const NAMED_MAX = 10;
const AUTO_MEASURE_BYTES_MAX = 8 << 20;

// Prefix groups nest like directories. Each share of the total counts once, for the longest prefix that has at least SHARE_MIN of it.
function mostOf(groups, valueOf, whole) {
  const rest = new Map(groups.map((group) => [group.name, valueOf(group)]));
  const named = [];
  let others = whole;
  for (const group of [...groups].sort((a, b) => b.name.length - a.name.length)) {
    const value = rest.get(group.name);
    if (value < SHARE_MIN * whole || value <= 0) continue;
    named.push({group, value, isRest: value < valueOf(group)});
    others -= value;
    for (const name of rest.keys()) if (group.name.startsWith(name)) rest.set(name, rest.get(name) - value);
  }
  named.sort((a, b) => b.value - a.value);
  for (const {value} of named.splice(NAMED_MAX)) others += value;
  return {named, others: Math.max(0, others)};
}

// `show(value, group)` returns the label next to a bar.
function listOf(groups, valueOf, whole, show) {
  const list = element('table');
  if (whole <= 0) return element('p', 'No data yet.', 'note');
  const add = (name, value, group) => {
    const bar = element('span', '', 'bar');
    bar.style.width = `${100 * value / whole}%`;
    const what = element('td');
    what.append(name, bar);
    const line = element('tr');
    line.append(what, element('td', show(value, group), 'number'));
    list.append(line);
  };
  const {named, others} = mostOf(groups, valueOf, whole);
  for (const {group, value, isRest} of named) add(element('span', readable(btoa(group.name)) + (isRest ? ' (remaining keys)' : ''), 'text'), value, group);
  if (others >= SHARE_MIN * whole || named.length === 0) add(element('span', named.length === 0 ? 'all keys' : 'other keys', 'note'), others, null);
  return list;
}
const withNames = (groups) => groups.map((group) => ({...group, name: atob(group.name)}));

function showBusiest(load) {
  const show = (value, group) => {
    const writes = group && group.requests > 0 ? group.writes / group.requests : 0;
    const mix = writes > 0.99 ? 'writes' : writes < 0.01 ? 'reads' : `${percent(writes, 1)} writes`;
    return percent(value, load.requests) + (group ? ` (${mix})` : '');
  };
  byId('busiest').replaceChildren(listOf(withNames(load.groups), (group) => group.requests, load.requests, show));
}

let isMeasured = false;
async function measure(prefix) {
  isMeasured = true;
  byId('sizes-found').textContent = 'Reading the keys…';
  const sizes = await fetchJson('/ui/sizes?prefix=' + encodeURIComponent(prefix), 600_000).catch((error) => {
    throw /permission denied/.test(error.message) ? new ApiError('Permission denied. Enter a prefix that your user may read in full.') : error;
  });
  const groups = withNames(sizes.groups);
  byId('largest').replaceChildren(listOf(groups, (group) => group.bytes, sizes.bytes, inBytes));
  byId('most-keys').replaceChildren(listOf(groups, (group) => group.keys, sizes.keys, grouped));
  byId('sizes-found').textContent = `${counted(sizes.keys, 'key')}, ${inBytes(sizes.bytes)} including values`;
}

// The label for the time that ends with each step of a request (core/node/tracing/request_steps.h).
const STEP_LABELS = {
  appended: 'proposal queue', 'write begun': 'WAL queue', synced: 'WAL sync', committed: 'replication', applied: 'apply',
  agreed: 'read index', reading: 'read queue', answered: 'response'};

// Formats a list of steps such as `synced 140.2ms`, with the longest step in bold.
function stepsOf(text) {
  const units = {h: 3600, m: 60, s: 1, ms: 1e-3, us: 1e-6, ns: 1e-9};
  const steps = text.split(', ').map((step) => {
    const [, name, took] = /^(.*) (\S+)$/.exec(step) || ['', step, '0s'];
    const seconds = [...took.matchAll(/([\d.]+)(h|ms|m|us|ns|s)/g)].reduce((sum, [, number, unit]) => sum + Number(number) * units[unit], 0);
    return {name, seconds};
  });
  const longest = Math.max(...steps.map(({seconds}) => seconds));
  const place = element('span');
  for (const {name, seconds} of steps.filter((step) => step.seconds > 0)) {
    if (place.hasChildNodes()) place.append(' · ');
    place.append(element(seconds === longest ? 'strong' : 'span', `${STEP_LABELS[name] || name} ${inSeconds(seconds)}`));
  }
  return place;
}

function showSlowest(load) {
  const hasAny = load.slowest.length > 0;
  byId('slowest').replaceChildren(...load.slowest.map((one) => {
    const what = element('span');
    what.append(element('strong', one.method), ' ', element('span', one.content, 'text'));
    if (one.failure) what.append(' ', element('span', one.failure, 'bad'));
    if (one.others > 0) what.append(' ', element('span', `and ${grouped(one.others)} more in the same second`, 'note'));
    return row(element('span', inSeconds(one.microseconds / 1e6), 'number'), what, stepsOf(one.steps), element('span', ago(one.milliseconds_ago), 'short'));
  }));
  byId('slowest-found').textContent = !hasAny ? 'No request has taken 1 ms or more.' : load.is_root ? '' : 'Log in with the root role to see the keys.';
}

function showWatchers(load) {
  const {watchers, watchers_behind: behind} = load;
  byId('watchers-found').textContent = watchers === 0 ? 'No watchers.' : behind === 0 ? `${counted(watchers, 'watcher')}, all up to date.`
    : `${grouped(behind)} of ${grouped(watchers)} watchers are behind and have undelivered events.`;
  byId('streams').replaceChildren(...load.streams.map((one) => row(element('span', one.client, 'text'),
      element('span', `${grouped(one.behind)} of ${grouped(one.watchers)}`, 'number'), element('span', grouped(one.revisions), 'number'),
      element('span', readable(one.key), 'text'))));
}

async function refreshLoad(storeBytes) {
  const load = await fetchJson('/ui/load');
  showBusiest(load);
  showSlowest(load);
  showWatchers(load);
  if (!isMeasured) for (const id of ['largest', 'most-keys']) byId(id).replaceChildren(element('p', 'Not measured yet.', 'note'));
  if (!isMeasured && storeBytes < AUTO_MEASURE_BYTES_MAX) guarded('sizes-found', () => measure(''));  // does not delay the next refresh
}
