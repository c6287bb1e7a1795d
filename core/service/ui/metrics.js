// Reads the text of /metrics.
'use strict';

class Metrics {
  constructor(text) {
    this.time = performance.now();
    this.families = new Map();
    for (const [, name, labels, value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const pairs = Array.from((labels || '').matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g), (match) => match.slice(1));
      if (!this.families.has(name)) this.families.set(name, []);
      this.families.get(name).push({labels: Object.fromEntries(pairs), value: Number(value)});
    }
  }

  // The samples that have these labels, as {labels, value}.
  samples(name, labels = {}) {
    const wanted = Object.entries(labels);
    return (this.families.get(name) || []).filter((sample) => wanted.every(([label, value]) => sample.labels[label] === value));
  }

  // Zero if there is no such sample.
  sum(name, labels = {}) { return this.samples(name, labels).reduce((all, sample) => all + sample.value, 0); }
}

async function fetchMetrics() {
  const response = await fetch('/metrics', {signal: AbortSignal.timeout(5000)});
  if (!response.ok) throw new ApiError(response.statusText);
  return new Metrics(await response.text());
}
