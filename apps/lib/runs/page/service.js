// A service's calls, timers, task steps and deliveries, with the rows that they changed.

function fillServiceSteps() {
  const list = element("service-steps");
  element("service").hidden = raw.service_steps.length === 0;
  for (const [at, words, changedRows] of raw.service_steps) {
    const what = make("span", words);
    what.append(...changedRows.map((row) => make("code", row)));
    const item = make("li", undefined, words.startsWith("fault: ") ? "is-fault" : words.startsWith("client ") ? "is-client" : "");
    item.append(make("span", timeText(at), "when"), what);
    list.append(item);
  }
  list.scrollTop = list.scrollHeight;
}

// The place of the last handler that has run, such as `12.2`; undefined if there is none.
function lastHandlerPlace() {
  return raw.service_steps.map(([, words]) => /^(?:after the run, )?entry ([\d.]+): .*\(at\.now /.exec(words)).filter(Boolean).pop()?.[1];
}
