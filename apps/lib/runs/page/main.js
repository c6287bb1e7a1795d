// Fills the page, and listens.

// A finding may quote values and answers at length: what a sentence has room for.
function brief(words) {
  const short = words.replace(/(.)\1{7,}/g, "$1$1$1…");
  return short.length <= 320 ? short : `${short.slice(0, 300)} …`;
}

// Of the start of a member on a copy of its files: nothing was planned, and nobody judged.
function fillHeaderOfMember() {
  const badge = element("verdict");
  badge.textContent = { pass: "member starts", refused: "member does not start", crash: "member crashes" }[raw.verdict.kind];
  if (!hasFailed) badge.classList.add("pass");
  element("where").textContent = `data directory ${raw.trace} · ended at ${timeText(endAt)}, in turn ${endTurn}`;
  element("sentence").textContent = `Started alone on a copy of its files: ${brief(raw.verdict.message)}`.replace(/\.?$/, ".");
  element("detail").append(make("pre", raw.member));
}

function fillHeaderOfRecordings() {
  const badge = element("verdict");
  badge.textContent = "flight recording";
  if (!hasFailed) badge.classList.add("pass");
  element("where").textContent = `${raw.trace} · ends at ${timeText(endAt)}, in ${turnText(endTurn)}`;
  element("sentence").textContent = `Member ${lanes[0].name}: ${brief(raw.verdict.message)}`.replace(/\.?$/, ".");
  element("detail").append(make("pre", raw.member));
  element("primer-origin").textContent = "This page shows a replay of flight recordings from real members. For clients, and for members without a recording, " +
    "it shows only the messages that the recorded members sent and received. Several connections may share one client row.";
  element("to-failure").textContent = "Zoom to end";
  element("schedule").parentElement.hidden = true;
}

function fillHeader() {
  if (isRecorded) return fillHeaderOfRecordings();
  if (raw.member) return fillHeaderOfMember();
  const { kind, oracle, message, promise } = raw.verdict;
  const names = { pass: "passed", safety: "safety violation", liveness: "liveness violation", crash: "crash", refused: "a member refused to start, as permitted" };
  const badge = element("verdict");
  badge.textContent = names[kind] || kind;
  if (!hasFailed) badge.classList.add("pass");
  element("where").textContent = `scenario ${raw.scenario}, seed ${raw.seed} · ${hasFailed ? "failed" : "ended"} at ${timeText(endAt)}, in turn ${endTurn}`;
  if (!hasFailed) return element("sentence").append("No oracle found a violation in this run.");
  const told = brief(message);
  element("sentence").append(make("span", `The “${oracle}” oracle failed: `, "oracle"), told.replace(/\.?$/, "."));
  const detail = element("detail");
  detail.append([promise && `Invariant: ${promise}.`, staleLeaderWords()].filter(Boolean).join(" "));
  if (told !== message) {
    const whole = make("details");
    whole.append(make("summary", "Full message"), make("code", message));
    detail.after(whole);
  }
}

function fillFilters() {
  for (const group of filterGroups) {
    if (!messages.some((message) => group.kinds.includes(message.kind))) continue;
    const label = make("label");
    label.style.setProperty("--swatch", `var(--${group.color})`);
    const box = make("input");
    box.type = "checkbox";
    box.checked = group.isOn;
    box.addEventListener("change", () => { group.isOn = box.checked; shownCursor = null; draw(); });
    label.append(box, ` ${group.name}`);
    element("filters").append(label);
  }
  const choose = element("lane-filter");
  for (const [value, words] of [["-1", "all"], ...lanes.map((lane) => [String(lane.index), lane.name])]) {
    const option = make("option", words);
    option.value = value;
    choose.append(option);
  }
  choose.addEventListener("change", () => { view.lane = Number(choose.value); shownCursor = null; draw(); });
  const client = element("client-filter");
  for (const [value, words] of [["", "all"], ...clients.map((lane, number) => [String(number), lane.name])]) {
    const option = make("option", words);
    option.value = value;
    client.append(option);
  }
  client.addEventListener("change", drawHistory);
  element("history-all").addEventListener("change", drawHistory);
}

function fillNotes() {
  const from = raw.detail_from;
  element("thinned").textContent = from <= 0
    ? `This page contains all ${raw.told.events} events and ${raw.told.messages} messages of the run.`
    : isRecorded ? `Full detail starts at ${timeText(from, 1e6)}. Before that, the page shows only starts, crashes and elections. To see an earlier time, run the report with --until TURN.`
    : `Full detail starts at ${timeText(from, 1e6)}. Before that, the page shows starts, crashes, elections, snapshots, faults, operations and vote messages, ` +
      `and samples other events once per second. It contains ${events.length} of ${raw.told.events} events and ${messages.length} of ${raw.told.messages} messages.`;
  const silent = lanes.length - rows.length;
  if (silent > 0) element("thinned").append(silent === 1 ? " One idle client is hidden." : ` ${silent} idle clients are hidden.`);
  const entries = [["leader", termColor(1, 0.5)], ["follower", termColor(1, 0.15)], ["fault", css("fault")], ["operation succeeded", css("good-soft")], ["unknown outcome", css("open-soft")], ["failed", css("line")]];
  element("legend").replaceChildren(...entries.map(([words, color]) => {
    const item = make("span");
    const swatch = make("i");
    swatch.style.background = color;
    item.append(swatch, words);
    return item;
  }), make("span", "✕ on a line: message lost"), make("span", "○ message still in flight"), ...Object.entries({ crashed: "crash", started: "start", ready: "ready", vote: "vote", installed: "snapshot installed" }).map(([kind, words]) => make("span", `${marks[kind][0]} ${words}`)));
  element("primer-members").textContent = `(${members.map((one) => one.name).join(", ")})`;
  element("primer-clients").textContent = clients.length ? `(${clients.length === 1 ? clients[0].name : `${clients[0].name} to ${clients[clients.length - 1].name}`})` : "";
}

function showInitialView() {
  if (hasCause) return showCause();
  if (hasFailed || isRecorded) return showFailure();
  show(-margin(), endAt + margin());
  setCursor(endAt, endTurn);
}

const keys = {
  ArrowLeft: (event) => step(event.shiftKey ? -10 : -1),
  ArrowRight: (event) => step(event.shiftKey ? 10 : 1),
  "+": () => zoom(0.6), "=": () => zoom(0.6), "-": () => zoom(1 / 0.6),
  Home: showInitialView,
  End: showFailure,
  "0": () => show(-margin(), endAt + margin()),
};
canvas.addEventListener("keydown", (event) => {
  const act = keys[event.key];
  if (!act || event.ctrlKey || event.metaKey || event.altKey) return;
  event.preventDefault();
  act(event);
});
if (!hasFailed) element("to-failure").textContent = "Zoom to end";
element("to-cause").addEventListener("click", showInitialView);
element("to-failure").addEventListener("click", showFailure);
element("zoom-in").addEventListener("click", () => zoom(0.6));
element("zoom-out").addEventListener("click", () => zoom(1 / 0.6));
element("whole").addEventListener("click", () => show(-margin(), endAt + margin()));
element("back").addEventListener("click", () => step(-1));
element("forth").addEventListener("click", () => step(1));
window.addEventListener("resize", draw);
darkness.addEventListener("change", () => { colors.clear(); fillNotes(); draw(); });

fillHeader();
fillServiceSteps();
fillCause();
fillFilters();
fillNotes();
fillHead(element("state"), columns.map(([name]) => name));
fillHead(element("history"), ["Client", "Member", "Start", "Request", "End", "Outcome", "Response"]);
drawHistory();
fillSteps();
fillSchedule();
fillCommands();
fillGlossary();
for (const box of document.querySelectorAll(".glossed")) gloss(box);
showInitialView();
