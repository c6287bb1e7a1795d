// What clients ask for, what takes long, and who listens too slowly.
'use strict';

const WORTH_NAMING = 0.03;  // of the whole
const NAMED_MAX = 10;
const MEASURED_UNASKED_BYTES = 8 << 20;

// Groups of keys lie in each other, as folders do. Each part of the whole is told once, by the smallest group that is worth naming.
function mostOf(groups, valueOf, whole) {
  const rest = new Map(groups.map((group) => [group.name, valueOf(group)]));
  const named = [];
  let others = whole;
  for (const group of [...groups].sort((a, b) => b.name.length - a.name.length)) {
    const value = rest.get(group.name);
    if (value < WORTH_NAMING * whole || value <= 0) continue;
    named.push({group, value, isRest: value < valueOf(group)});
    others -= value;
    for (const name of rest.keys()) if (group.name.startsWith(name)) rest.set(name, rest.get(name) - value);
  }
  named.sort((a, b) => b.value - a.value);
  for (const {value} of named.splice(NAMED_MAX)) others += value;
  return {named, others: Math.max(0, others)};
}

// `show`: what stands beside the bar, of a value and its group.
function listOf(groups, valueOf, whole, show) {
  const list = element('table');
  if (whole <= 0) return element('p', 'nothing yet', 'note');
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
  for (const {group, value, isRest} of named) add(element('span', readable(btoa(group.name)) + (isRest ? ' (others)' : ''), 'text'), value, group);
  if (others >= WORTH_NAMING * whole || named.length === 0) add(element('span', named.length === 0 ? 'all keys' : 'other keys', 'note'), others, null);
  return list;
}
const withNames = (groups) => groups.map((group) => ({...group, name: atob(group.name)}));
const percent = (part, whole) => `${Math.round(100 * part / whole)} %`;

function showBusiest(load) {
  const show = (value, group) => {
    const writes = group && group.requests > 0 ? group.writes / group.requests : 0;
    return percent(value, load.requests) + (group ? writes > 0.99 ? ', writes' : writes < 0.01 ? ', reads' : `, ${percent(writes, 1)} writes` : '');
  };
  byId('busiest').replaceChildren(listOf(withNames(load.groups), (group) => group.requests, load.requests, show));
}

let isMeasured = false;
async function measure(prefix) {
  isMeasured = true;
  byId('sizes-found').textContent = 'reading all of them…';
  const sizes = await fetchPage('/ui/sizes?prefix=' + encodeURIComponent(prefix), 600_000).catch((error) => {
    throw /permission denied/.test(error.message) ? new Refused('you may not read all of them: say how those begin that you may') : error;
  });
  const groups = withNames(sizes.groups);
  byId('largest').replaceChildren(listOf(groups, (group) => group.bytes, sizes.bytes, inBytes));
  byId('most-keys').replaceChildren(listOf(groups, (group) => group.keys, sizes.keys, grouped));
  byId('sizes-found').textContent = `${counted(sizes.keys, 'key')}, ${inBytes(sizes.bytes)} with their values`;
}

// What a request waited for until it had come to each step (core/etcd/tracing/request_steps.h).
const WAITED_FOR = {
  appended: 'its turn', 'write begun': 'the disk to be free', synced: 'the disk', committed: 'other members', applied: 'being applied',
  agreed: 'other members', reading: 'its turn to read', answered: 'the answer'};

// `synced 140.2ms` and the like, with the longest one marked.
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
    place.append(element(seconds === longest ? 'strong' : 'span', `${WAITED_FOR[name] || name} ${inSeconds(seconds)}`));
  }
  return place;
}

function showSlowest(load) {
  const hasAny = load.slowest.length > 0;
  byId('slowest').replaceChildren(...load.slowest.map((one) => {
    const what = element('span');
    what.append(element('strong', one.method), ' ', element('span', one.content, 'text'));
    if (one.failure) what.append(' ', element('span', one.failure, 'bad'));
    if (one.others > 0) what.append(' ', element('span', `and ${counted(one.others, 'other')} that second`, 'note'));
    return row(element('span', inSeconds(one.microseconds / 1e6), 'number'), what, stepsOf(one.steps), element('span', ago(one.milliseconds_ago), 'short'));
  }));
  byId('slowest-found').textContent = !hasAny ? 'no request has taken a millisecond yet' : load.is_root ? '' : 'root sees their keys, too';
}

function showWatchers(load) {
  const {watchers, watchers_behind: behind} = load;
  byId('watchers-found').textContent = watchers === 0 ? 'nobody watches' : behind === 0 ? `${counted(watchers, 'watcher')}, none of them behind`
    : `${grouped(behind)} of ${grouped(watchers)} behind: they are still to be told of changes`;
  byId('streams').replaceChildren(...load.streams.map((one) => row(element('span', one.client, 'text'),
      element('span', `${grouped(one.behind)} of ${grouped(one.watchers)}`, 'number'), element('span', grouped(one.revisions), 'number'),
      element('span', readable(one.key), 'text'))));
}

async function lookAtLoad(storeBytes) {
  const load = await fetchPage('/ui/load');
  showBusiest(load);
  showSlowest(load);
  showWatchers(load);
  if (!isMeasured) for (const id of ['largest', 'most-keys']) byId(id).replaceChildren(element('p', 'not measured yet', 'note'));
  if (!isMeasured && storeBytes < MEASURED_UNASKED_BYTES) guarded('sizes-found', () => measure(''));  // the next look does not wait for it
}
