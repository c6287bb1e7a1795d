// The table of methods. The page computes the rates from its own readings of /metrics.
'use strict';

const WINDOW_MS = 60_000;
const NO_METRICS = new Metrics('');
const readings = [];  // oldest first; the first is the last one from before the window

const number = (text) => element('span', text, 'number');

// Returns the cells of the mean and the p99 of the calls that ended between two readings.
function latencyCells(method, labels, before, after) {
  const growth = (suffix, more = {}) =>
    after.sum('grpc_server_handling_seconds' + suffix, {...labels, ...more}) - before.sum('grpc_server_handling_seconds' + suffix, {...labels, ...more});
  const count = growth('_count');
  if (count <= 0 || method.is_stream) return [number('–'), number('–')];
  const bounds = after.samples('grpc_server_handling_seconds_bucket', labels).map((sample) => sample.labels.le);
  const bound = bounds.find((le) => growth('_bucket', {le}) >= 0.99 * count);
  const p99 = bound === '+Inf' ? '> ' + inSeconds(Number(bounds.at(-2))) : '≤ ' + inSeconds(Number(bound));
  return [number(inSeconds(growth('_sum') / count)), number(p99)];
}

// A client ends a stream by cancelling it, so that is no error.
function errorsOf(method, labels, metrics) {
  const isError = (code) => code !== 'OK' && !(method.is_stream && code === 'Canceled');
  return metrics.samples('grpc_server_handled_total', labels).filter((sample) => isError(sample.labels.grpc_code));
}

function showMethods(stats, metrics) {
  const startOf = (reading) => reading.sum('process_start_time_seconds');
  if (readings.length > 0 && startOf(readings[0]) !== startOf(metrics)) readings.length = 0;  // the counters have restarted
  readings.push(metrics);
  while (readings.length > 2 && metrics.time - readings[1].time >= WINDOW_MS) readings.shift();
  const [before] = readings;
  const seconds = (metrics.time - before.time) / 1000;
  const rate = (count) => number(seconds > 0 ? inFew(Math.max(0, count(metrics) - count(before)) / seconds) : '–');

  byId('recently').textContent = seconds > 0 ? `In the last ${Math.round(seconds)} s` : 'Recently';
  const hasLatencies = metrics.samples('grpc_server_handling_seconds_count').length > 0;
  byId('methods-note').textContent = 'calls to this member' + (hasLatencies ? '' : '; latencies need --metrics=extensive');
  byId('methods').replaceChildren(...stats.methods.map((method) => {
    const labels = {grpc_service: stats.service, grpc_method: method.name};
    const calls = (reading) => reading.sum('grpc_server_started_total', labels);
    const errors = (reading) => errorsOf(method, labels, reading).reduce((all, sample) => all + sample.value, 0);
    const byCode = errorsOf(method, labels, metrics).map((sample) => `${grouped(sample.value)} ${sample.labels.grpc_code}`);
    const name = element('strong', method.name);
    if (metrics.sum('lockstep_service_disabled_method', {method: method.name}) > 0) name.append(element('span', ' (refused)', 'bad'));
    return row(name, method.kind, rate(calls), rate(errors), ...latencyCells(method, labels, before, metrics),
        number(grouped(calls(metrics))), ...latencyCells(method, labels, NO_METRICS, metrics), element('span', byCode.join(', '), 'open'));
  }));
}
