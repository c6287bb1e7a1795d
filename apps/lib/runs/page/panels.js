// What stands beside the picture: the members' state, what happens around the cursor, the clients' history, the plan in words.
const element = (id) => document.getElementById(id);
function make(tag, words, className) {
  const made = document.createElement(tag);
  if (words !== undefined) made.textContent = words;
  if (className) made.className = className;
  return made;
}

const counted = (count, what) => `${count} ${what}${count === 1 ? "" : "s"}`;

const columns = [
  ["Member", null],
  ["Process", (s) => (s.isUp ? (s.isReady ? "serving" : "starting") : `not running: ${s.why}`)],
  ["Role", (s) => (s.part !== "follower" ? s.part : s.leader < 0 ? "follower, no leader" : `follower of ${lanes[s.leader].name}`)],
  ["Term", (s) => (s.term ? String(s.term) : "")],
  ["Vote", (s) => s.vote],
  // Of a group of voters that stays as it is everybody's is the same.
  ...(raw.schedule.spares + raw.schedule.learners > 0 ? [["Configuration", (s) => s.group.replace(/^\{|\}$/g, "")]] : []),
  ["Last log index", (s) => (s.last ? `${s.last} (term ${s.lastTerm})` : "")],
  ["WAL synced", (s) => [s.durable ? `${s.durable}` : "", s.isBeingWritten ? `writing up to ${s.written}` : ""].filter(Boolean).join(" · ")],
  ["Commit index", (s) => (s.committed ? String(s.committed) : "")],
  ["Applied index", (s) => (s.applied ? String(s.applied) : "")],
  ["State", (s) => s.holds],
  ["Store synced", (s) => (s.storeDurable ? `index ${s.storeDurable}` : "")],
  ...(events.some((one) => one.kind === "snapshot_begun") ? [["Snapshot", (s) => s.snapshot]] : []),
  ...(faults.length > 0 ? [["Active faults", null]] : []),
];

function faultsOf(lane) {
  const at = view.cursor.at;
  return [...new Set(faults.filter((one) => one.lanes.includes(lane) && one.begin <= at && (at < one.end || one.end === endAt)).map((one) => one.kind.replaceAll("_", " ")))].join(", ");
}

let shownCursor = null;
function drawState() {
  const { at, turn } = view.cursor;
  if (shownCursor && shownCursor.turn === turn && shownCursor.at === at) return;
  shownCursor = { at, turn };
  element("cursor-time").textContent = `${timeText(at)}, ${turnText(turn)}`;
  const now = statesAt(turn);
  const before = statesAt(turn - 1);
  const body = element("state").tBodies[0];
  body.replaceChildren(...members.map((member) => {
    const row = make("tr", undefined, `${now[member.index].isUp ? "" : "down"} ${member.index === raw.subject.lane ? "subject" : ""}`);
    for (const [name, read] of columns) {
      if (name === "Member") { const head = make("th", member.name); head.scope = "row"; row.append(head); continue; }
      if (!hasRecording(member)) { row.append(make("td", row.children.length === 1 ? "no recording" : "")); continue; }
      if (name === "Active faults") { row.append(make("td", faultsOf(member.index))); continue; }
      const value = read(now[member.index]);
      const cell = make("td", value, value !== read(before[member.index]) ? "changed" : "");
      if (value.length > 24) cell.classList.add("long");
      if (value === "leader") cell.classList.add("leads");
      row.append(cell);
    }
    return row;
  }));
  drawAround(turn);
}
drawers.push(drawState);

function drawAround(turn) {
  const wanted = [];
  const collect = (index, direction, count) => {
    for (; index >= 0 && index < moments.length && count > 0; index += direction) {
      if (!isShown(moments[index])) continue;
      wanted.push(moments[index]);
      count -= 1;
    }
  };
  const after = momentsThrough(turn);
  collect(after - 1, -1, 9);
  wanted.reverse();
  collect(after, 1, 5);
  element("around").replaceChildren(...wanted.map((moment) => momentItem(moment, moment.turn === turn)));
}

// A line that leads to its place in the picture.
function momentItem(moment, isNow) {
  const item = make("li", undefined, isNow === true ? "now" : "");
  item.append(make("span", timeText(moment.at), "when"), make("b", lanes[moment.lane].name), make("span", moment.what));
  item.addEventListener("click", () => setCursor(moment.at, moment.turn));
  return item;
}

function historyRows() {
  const client = element("client-filter").value;
  const all = element("history-all").checked;
  const near = guilty ? guilty.askedAt : endAt;
  const chosen = operations.filter((one) => client === "" || String(one.client) === client);
  if (all) return [chosen, chosen.length];
  const distance = (one) => Math.min(Math.abs(one.askedAt - near), Math.abs((one.endedAt === null ? endAt : one.endedAt) - near));
  const nearest = [...chosen].sort((one, other) => distance(one) - distance(other)).slice(0, 40);
  return [chosen.filter((one) => nearest.includes(one) || one === witness), chosen.length];
}

const witnessMark = "contradicted by the invalid response";
function guiltyMark() {
  if (raw.verdict.kind !== "liveness") return raw.subject.index ? "proposed the affected entry" : "first invalid response";
  return guilty.end === "open" ? "no response" : "last response received";
}

function drawHistory() {
  const [rows, count] = historyRows();
  element("history-count").textContent = rows.length === count ? counted(count, "operation") : `Showing the ${rows.length} of ${count} operations closest to the ${hasFailed ? "failure" : "end"}`;
  element("history").tBodies[0].replaceChildren(...rows.map((one) => {
    const isGuilty = one === guilty;
    const row = make("tr", undefined, isGuilty ? "guilty" : one === witness ? "witness" : "");
    row.tabIndex = 0;
    if (one === witness) row.id = "witness-operation";
    if (isGuilty) row.id = "guilty-operation";
    const what = make("td", undefined, "what");
    if (isGuilty) what.append(make("span", guiltyMark(), "mark"));
    if (one === witness) what.append(make("span", witnessMark, "mark contradicted"));
    what.append(one.what);
    const told = one.end === "open" ? "no response by the end of the run" : one.answer;
    row.append(make("td", lanes[one.lane].name), make("td", spokenToWords(one), "whom"), make("td", timeText(one.askedAt), "when"), what, make("td", one.end === "open" ? "" : timeText(one.endedAt), "when"),
      make("td", { answered: "succeeded", refused: "failed, no effect", unknown: "unknown outcome", open: "pending" }[one.end], `end-${one.end}`), make("td", told, "told"));
    const look = () => {
      const end = one.endedAt === null ? endAt : one.endedAt;
      const length = Math.max(end - one.askedAt, 2e6);
      show(one.askedAt - length * 0.3, end + length * 0.3);
      setCursor(end, one.endedAt === null ? endTurn : one.endedTurn);
      canvas.scrollIntoView({ block: "center" });
    };
    row.addEventListener("click", look);
    row.addEventListener("keydown", (event) => { if (event.key === "Enter") look(); });
    return row;
  }));
  const box = element("history").parentElement;
  const row = element("guilty-operation");
  box.scrollTop = row ? row.offsetTop - box.clientHeight / 2 : box.scrollHeight;
}

function fillHead(table, names) {
  const row = make("tr");
  for (const name of names) { const head = make("th", name); head.scope = "col"; row.append(head); }
  table.tHead.replaceChildren(row);
}

function fillSchedule() {
  const plan = raw.schedule;
  const box = element("schedule");
  if (raw.member) return box.append(make("p", "No faults were injected. The member ran alone, without other members or clients."));
  const spares = plan.spares ? `, ${counted(plan.spares, "spare machine")}` : "";
  box.append(make("p", `${counted(plan.members, "member")}${plan.learners ? ` (${plan.learners} of them learners)` : ""}${spares}, ${counted(plan.clients, "client")}, ` +
    `${counted(plan.operations, "operation")}. Fault injection stops and the recovery phase begins at ${timeText(plan.faults_until, 1e8)}. The run ends at ${timeText(plan.duration, 1e8)} at the latest.`));
  const listOf = (actions) => {
    const list = make("ol");
    for (const [at, words] of actions) {
      const item = make("li");
      item.append(make("span", timeText(at, 1e6), "when"), make("span", words));
      list.append(item);
    }
    return list;
  };
  const reached = plan.actions.filter(([, , wasReached]) => wasReached), later = plan.actions.filter(([, , wasReached]) => !wasReached);
  if (reached.length > 0) box.append(make("h3", "Scheduled faults"), listOf(reached));
  if (later.length > 0) {
    const rest = make("details");
    rest.append(make("summary", `${later.length} more ${later.length === 1 ? "fault was" : "faults were"} scheduled after the run ended`), listOf(later));
    box.append(rest);
  }
  for (const [title, entries] of [["Random faults", plan.rates], ["Permanent faults, from the start of the recovery phase", plan.broken]]) {
    if (entries.length === 0) continue;
    box.append(make("h3", title));
    const list = make("ul");
    for (const words of entries) list.append(make("li", words));
    box.append(list);
  }
  if (plan.pins + raw.single_faults.length > 0) {
    box.append(make("h3", "Individual faults"), listOf(raw.single_faults.map(([at, lane, words]) => [at, (lane < 0 ? "" : `${lanes[lane].name}: `) + words])));
    const left = plan.pins - raw.single_faults.length;
    if (left > 0) box.append(make("p", `${counted(left, "more pinned fault")} did not trigger before the run ended.`, "note"));
  }
  const begunAnew = events.filter((event) => event.kind === "crashed" && event.text.includes("restarted"));
  if (begunAnew.length > 0) {
    const names = [...new Set(begunAnew.map((event) => lanes[event.lane].name))].join(", ");
    box.append(make("p", `In the recovery phase, the simulator restarts members that are stuck or not serving yet. It restarted ${names}.`));
  }
  if (plan.actions.length + plan.rates.length + plan.broken.length + plan.pins + raw.single_faults.length + begunAnew.length === 0) box.append(make("p", "No faults were injected."));
}

function fillCommands() {
  const shellWord = (word) => (/^[\w.\/-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
  const quoted = shellWord(raw.trace);
  const lines = [[`${raw.program} replay ${quoted} --log`, "Replay the run and print the members' logs."]];
  if (hasFailed && !raw.member) lines.push([`${raw.program} shrink ${quoted} -o smaller.trace.json`, "Remove the faults and operations that the failure does not need. The smaller trace gives a clearer report."]);
  const place = lastHandlerPlace();
  if (place) lines.push([`${raw.program} debug ${quoted} --entry ${place}`, "Stop gdb in the last handler. You can name any entry from the top of this page."]);
  let named = quoted;
  if (isRecorded) {
    const last = raw.own_turns[endTurn - 1][1];
    named = `${raw.recordings.map(shellWord).join(" ")} --until ${last}`;
    lines.push([`${raw.program} replay ${quoted} --gdb ${last}`, "Open a debugger at the last turn."]);
    lines.push([`${raw.program} stage ${named} -o incident.trace.json`, "Convert the incident into a simulator trace."]);
  }
  lines.push([`${raw.program} report ${named} -o page.html`, "Generate this page."]);
  for (const [command, words] of lines) {
    const line = make("div", undefined, "command");
    const button = make("button", "Copy");
    button.type = "button";
    button.addEventListener("click", async () => {
      try { await navigator.clipboard.writeText(command); button.textContent = "Copied"; } catch { button.textContent = "Select and copy"; }
    });
    line.append(make("code", command), button, make("span", words, "note"));
    element("commands").append(line);
  }
  if (isRecorded) {
    element("recorded").textContent = `A replay needs the build that made the recording (${raw.build}).`;
    return;
  }
  if (raw.member) {
    element("recorded").textContent = `The same files always produce the same startup, turn by turn (digest ${raw.recorded.digest}; ${raw.build}).`;
    return;
  }
  if (raw.verdict.kind === "crash") {
    element("recorded").textContent = `The process crashed. This page shows the run up to the turn before the crash (${raw.build}).`;
    return;
  }
  element("recorded").textContent = (raw.recorded.is_same ? "This replay is identical to the original run" : "This replay differs from the original run, because the trace was edited or made by another build") +
    ` (digest ${raw.recorded.digest}; ${raw.build}).` + (raw.recorded.is_same || !raw.recorded.message ? "" : ` The original run reported: ${raw.recorded.message}`);
}

// The first time that a word of the glossary stands in an element, its meaning is there to see.
function gloss(root) {
  const known = raw.glossary.filter(([word]) => !/[,(]/.test(word)).map(([word, meaning]) => ({ word, meaning, isUsed: false })).sort((one, other) => other.word.length - one.word.length);
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const nodes = [];
  while (walker.nextNode()) if (!walker.currentNode.parentElement.closest(".term, button, code")) nodes.push(walker.currentNode);
  for (const node of nodes) {
    for (const entry of known) {
      if (entry.isUsed) continue;
      const found = new RegExp(`\\b${entry.word.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")}s?\\b`, "i").exec(node.data);
      if (!found) continue;
      entry.isUsed = true;
      const rest = node.splitText(found.index);
      rest.splitText(found[0].length);
      const term = make("span", found[0], "term");
      term.tabIndex = 0;
      term.dataset.meaning = entry.meaning.replaceAll("`", "");
      rest.replaceWith(term);
      break;
    }
  }
}

function fillGlossary() {
  for (const [word, meaning] of raw.glossary) {
    const box = make("div");
    box.append(make("dt", word), make("dd", meaning.replaceAll("`", "")));
    element("glossary").append(box);
  }
}
