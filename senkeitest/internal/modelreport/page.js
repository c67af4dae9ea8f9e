'use strict';
// Shows one page of one order of one partition. page.go describes the data. Every text enters the document through
// textContent, so none of it can act as markup.

const byId = id => document.getElementById(id);
const data = JSON.parse(byId('data').textContent);
const partitions = data.partitions ?? [{ culprit: -1 }];
const annotations = (data.annotations ?? []).sort((a, b) => a.start - b.start);
const pageRows = 30;
const rowsBeforeFocus = 8;
const linesUnfolded = 3;

// rows holds the operations of the order, then the culprit, then the others by call. A row's time is the latest call
// so far, which places the annotations among the rows.
let rows = [];
let orderLength = 0;
let firstRow = 0;
let found = null;

function add(parent, tag, className, text) {
  const element = parent.appendChild(document.createElement(tag));
  element.className = className;
  element.textContent = text ?? '';
  return element;
}

function showPartition() {
  const partition = partitions[byId('partition').selectedIndex];
  byId('explanation').replaceChildren();
  for (const paragraph of partition.explanation ?? []) add(byId('explanation'), 'p', '', paragraph);
  const orders = partition.orders ?? [];
  byId('order').replaceChildren();
  orders.forEach((order, i) => add(byId('order'), 'option', '', `${i + 1}: ${order.ops?.length ?? 0} steps`));
  byId('orders').hidden = orders.length < 2;
  showOrder();
}

function showOrder() {
  const partition = partitions[byId('partition').selectedIndex];
  const order = partition.orders?.[byId('order').selectedIndex];
  const ordered = order?.ops ?? [];
  const ops = (partition.ops ?? []).map((op, i) => ({ ...op, kind: i === partition.culprit ? 'culprit' : 'unordered' }));
  ordered.forEach((op, i) => Object.assign(ops[op], { kind: 'ordered', step: i + 1, state: data.states[order.states[i]] }));
  rows = ordered.map(op => ops[op]).concat(
    ops.filter(op => op.kind === 'culprit'),
    ops.filter(op => op.kind === 'unordered').sort((a, b) => a.start - b.start));
  rows.forEach((row, i) => { row.time = Math.max(row.start, rows[i - 1]?.time ?? 0); });
  orderLength = ordered.length;
  byId('focus').hidden = orderLength === rows.length;
  showPage(orderLength === rows.length ? 0 : orderLength - rowsBeforeFocus);
}

// pageFrom returns the rows of a page, with the annotations that overlap it.
function pageFrom(first) {
  const from = first === 0 ? 0 : rows[first].time;
  const to = rows[first + pageRows]?.time ?? Infinity;
  const notes = annotations.filter(a => a.end >= from && a.start <= to);
  return rows.slice(first, first + pageRows).concat(notes).sort((a, b) => (a.time ?? a.start) - (b.time ?? b.start));
}

// showChange shows a state. Of one with many lines, it shows those that have changed, and the rest on request.
function showChange(cell, before, after) {
  const lines = after.split('\n');
  if (lines.length <= linesUnfolded) {
    add(cell, 'div', 'text', after);
    return;
  }
  const oldLines = new Set(before.split('\n'));
  const newLines = new Set(lines);
  const changes = [...oldLines].filter(line => !newLines.has(line)).map(line => `− ${line}`)
    .concat(lines.filter(line => !oldLines.has(line)).map(line => `+ ${line}`));
  add(cell, 'div', 'text', changes.join('\n'));
  const whole = add(cell, 'details', '');
  add(whole, 'summary', 'soft', 'whole state');
  add(whole, 'div', 'text', after);
}

function showPage(first) {
  firstRow = Math.max(0, Math.min(first, rows.length - rowsBeforeFocus));
  const page = pageFrom(firstRow);
  const times = [...new Set(page.flatMap(row => [row.start, row.end]))].sort((a, b) => a - b);
  const percent = new Map(times.map((time, i) => [time, 100 * i / times.length]));
  byId('rows').replaceChildren();
  let previousState = null;
  for (const row of page) {
    const tr = add(byId('rows'), 'tr', row.kind ?? 'annotation');
    tr.classList.toggle('found', row === found);
    add(tr, 'td', 'number', row.kind === 'culprit' ? '✕' : row.step);
    add(tr, 'td', '', row.who);
    const label = add(add(tr, 'td', ''), 'div', 'text', row.text);
    if (row.background) Object.assign(label.style, { backgroundColor: row.background, color: 'black' });
    if (row.color) label.style.color = row.color;
    add(tr, 'td', 'number', data.times[row.start]);
    add(tr, 'td', 'number', data.times[row.end]);
    const bar = add(add(tr, 'td', 'track'), 'div', 'bar');
    bar.style.marginLeft = `${percent.get(row.start)}%`;
    bar.style.width = `${percent.get(row.end) - percent.get(row.start) + 50 / times.length}%`;
    const last = add(tr, 'td', '');
    if (row.state === previousState) add(last, 'div', 'unchanged', 'unchanged');
    else if (row.state && previousState) showChange(last, previousState, row.state);
    else add(last, 'div', 'text', row.kind === 'culprit' ? 'refused' : row.state ?? row.details);
    previousState = row.state ?? previousState;
  }
  const end = Math.min(firstRow + pageRows, rows.length);
  byId('range').textContent = rows.length === 0 ? '' : `${firstRow + 1} to ${end} of ${rows.length} operations`;
  byId('first').disabled = byId('earlier').disabled = firstRow === 0;
  byId('last').disabled = byId('later').disabled = end === rows.length;
}

// findNext shows the next operation or annotation that contains the text of the search field.
function findNext() {
  const matches = row => [row.text, row.who, row.details, data.times[row.start], data.times[row.end]]
    .some(text => text?.includes(byId('find').value));
  const all = rows.concat(annotations).filter(matches);
  found = all[(all.indexOf(found) + 1) % all.length] ?? null;
  if (found === null) {
    byId('range').textContent = 'not found in this partition';
    return;
  }
  const at = found.kind ? rows.indexOf(found) : rows.findLastIndex(row => row.time <= found.start);
  showPage(at - rowsBeforeFocus);
}

partitions.forEach((p, i) => {
  const example = p.ops?.[Math.max(0, p.culprit)].text.slice(0, 60) ?? '';
  add(byId('partition'), 'option', '', `${i}: ${p.verdict}, ${p.ops?.length ?? 0} operations, such as ${example}`);
});
byId('tally').textContent = ['invalid', 'unknown', 'valid']
  .map(verdict => `${partitions.filter(p => p.verdict === verdict).length} ${verdict}`).join(', ');
byId('about').hidden = !data.partitions;
byId('partitions').hidden = partitions.length < 2;
byId('partition').selectedIndex = data.decisive;
byId('partition').onchange = showPartition;
byId('order').onchange = showOrder;
byId('first').onclick = () => showPage(0);
byId('earlier').onclick = () => showPage(firstRow - pageRows);
byId('later').onclick = () => showPage(firstRow + pageRows);
byId('last').onclick = () => showPage(rows.length - pageRows);
byId('focus').onclick = () => showPage(orderLength - rowsBeforeFocus);
byId('find').onkeydown = event => { if (event.key === 'Enter') findNext(); };
showPartition();
