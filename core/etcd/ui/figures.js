// Charts of the last hour of metrics, which the member records itself.
'use strict';

const rateOf = (name) => (history, at) => history[name][at] * 1000 / history.milliseconds[at];
const valueOf = (name) => (history, at) => history[name][at];
const secondsOf = (name) => (history, at) => (history[name][at] === null ? null : history[name][at] / 1e6);

// The units that a y axis can use, as [name, size], smallest first.
const RATE_UNITS = [['requests/s', 1], ['1000 requests/s', 1e3]];
const TIME_UNITS = [['µs', 1e-6], ['ms', 1e-3], ['s', 1]];
const BYTE_UNITS = [['KiB', 2 ** 10], ['MiB', 2 ** 20], ['GiB', 2 ** 30]];
const CHARTS = [
  {name: 'Writes per second', show: inFew, units: RATE_UNITS, lines: [{value: rateOf('writes')}]},
  {name: 'Reads per second', show: inFew, units: RATE_UNITS, lines: [{value: rateOf('reads')}]},
  {name: 'Request latency', show: inSeconds, units: TIME_UNITS, lines: [
    {label: 'p50', value: secondsOf('half_of_requests_us')}, {label: 'p99', value: secondsOf('most_requests_us')}]},
  {name: 'WAL sync latency', show: inSeconds, units: TIME_UNITS, lines: [
    {label: 'p50', value: secondsOf('half_of_syncs_us')}, {label: 'p99', value: secondsOf('most_syncs_us')}]},
  {name: 'Database size in use', show: inBytes, units: BYTE_UNITS, lines: [{value: valueOf('store_bytes')}]},
  {name: 'Resident memory', show: inBytes, units: BYTE_UNITS, lines: [{value: valueOf('memory_bytes')}]},
  {name: 'Watchers', show: grouped, units: [['watchers', 1], ['1000 watchers', 1e3]], lines: [
    {label: 'total', value: valueOf('watchers')}, {label: 'slow', value: valueOf('slow_watchers')}]},
  {name: 'Leader changes', show: grouped, units: [['changes per 10 s', 1]], isSum: true, lines: [
    {label: 'total', value: valueOf('leader_changes')}]},
];
const TIME_AXIS_MINUTES = [1, 2, 4, 10, 20, 30, 60];

// Returns a unit and a round, whole tick step such that two steps cover `highest`.
function yAxisOf(highest, units) {
  const [unit, size] = units.findLast(([, one]) => one <= highest) || units[0];
  const half = Math.max(1, highest / size / 2);
  const power = 10 ** Math.floor(Math.log10(half));
  const step = [1, 1.5, 2, 3, 4, 5, 6, 8, 10].map((factor) => factor * power).find((one) => Number.isInteger(one) && one >= half);
  return {unit, step, top: 2 * step * size};
}

// `ages` holds the age of each sample. The plot covers the last `span` milliseconds, and values from 0 to `top`.
function plotOf(ages, lines, span, top) {
  const namespace = 'http://www.w3.org/2000/svg';
  const plot = document.createElementNS(namespace, 'svg');
  plot.setAttribute('viewBox', '0 0 100 100');
  plot.setAttribute('preserveAspectRatio', 'none');
  const addPath = (commands, className) => {
    const path = document.createElementNS(namespace, 'path');
    path.setAttribute('d', commands);
    path.setAttribute('class', className);
    plot.append(path);
  };
  addPath('M0 0H100M0 50H100M0 100H100M0 0V100M50 0V100M100 0V100', 'grid');
  lines.forEach((line, index) => {
    const commands = line.map((value, at) => {
      if (value === null) return '';
      const point = `${Math.max(0, 100 - 100 * ages[at] / span).toFixed(2)} ${(100 - 100 * value / top).toFixed(2)}`;
      return at > 0 && line[at - 1] !== null ? `L${point}` : `M${point}h0`;  // h0 draws an isolated sample as a dot
    });
    addPath(commands.join(''), index > 0 ? 'second' : 'first');
  });
  return plot;
}

function axisOf(className, labels) {
  const axis = element('div', '', className);
  axis.append(...labels.map((label) => element('span', label)));
  return axis;
}

function chartOf(ages, lines, units) {
  const {unit, step, top} = yAxisOf(Math.max(0, ...lines.flat()), units);
  const minutes = TIME_AXIS_MINUTES.find((one) => one * 60_000 >= ages[0]) || TIME_AXIS_MINUTES.at(-1);
  const chart = element('div', '', 'chart');
  chart.append(element('div', unit, 'unit'), axisOf('y-axis', [2 * step, step, 0].map(grouped)), plotOf(ages, lines, minutes * 60_000, top),
      axisOf('time-axis', [`−${minutes} min`, minutes === 1 ? '−30 s' : `−${minutes / 2} min`, 'now']));
  return chart;
}

function cardOf(chart, history) {
  const lines = chart.lines.map(({value}) => history.milliseconds.map((_, at) => value(history, at)));
  const now = element('div', '', 'now');
  chart.lines.forEach(({label}, index) => {
    const value = chart.isSum ? lines[index].reduce((all, one) => all + one, 0) : lines[index].at(-1);
    const part = element('span', '', index > 0 ? 'second' : 'first');
    if (label) part.append(element('small', label));
    part.append(element('strong', value === null ? '–' : chart.show(value)));
    now.append(part);
  });
  const card = element('div', '', 'figure');
  card.append(element('h3', chart.name), now, chartOf(history.milliseconds_ago, lines, chart.units));
  return card;
}

// Redraws the charts and returns the response of /ui/figures.
async function refreshCharts() {
  const stats = await fetchJson('/ui/figures');
  const hasSamples = stats.history.milliseconds.length > 0;
  byId('since').textContent = hasSamples ? 'sampled every 10 s, kept for one hour' : 'waiting for the first sample…';
  if (hasSamples) byId('figures').replaceChildren(...CHARTS.map((chart) => cardOf(chart, stats.history)));
  return stats;
}
