import { connect } from '/pages/client.js';

const $ = id => document.getElementById(id);
let room;

function showStatus(text) {
  $('status').textContent = text;
}

// textContent keeps markup in names and messages as text.
function createItem(text, className = '') {
  return Object.assign(document.createElement('li'), { textContent: text, className });
}

function on(id, type, action) {
  $(id).addEventListener(type, event => {
    event.preventDefault();
    action(event).catch(error => showStatus(error.message));
  });
}

async function request(method, path) {
  const response = await fetch(path, { method });
  const text = await response.text();
  if (!response.ok) throw new Error(text || response.statusText);
  return text;
}

function showChat(lines) {
  const { user } = room.getStatus();
  $('chat').replaceChildren(...lines.map(line => createItem(`${line.Player}: ${line.Text}`, line.Player === user ? 'own' : '')));
}

// The history may have the line already.
function addLine(lines, { value: line }) {
  return line.Number > (lines.at(-1)?.Number ?? 0) ? [...lines.slice(-199), line] : lines;
}

function followPlayers() {
  let users = [];
  let peers = [];
  const showPlayers = () => $('players').replaceChildren(...[...users, ...peers].map(name => createItem(name)));
  room.presence(present => {
    users = present;
    showPlayers();
  });
  room.watch('document', 'table', table => {
    peers = table?.Peers ?? [];
    showPlayers();
    $('scores').replaceChildren(...Object.entries(table?.Scores ?? {}).map(([player, points]) => createItem(`${player}: ${points}`)));
  });
}

function onStatusChanged({ type }) {
  if (type === 'connected') showStatus('');
  if (type === 'disconnected') showStatus('Reconnecting…');
  if (type === 'error') showStatus('The room is closed, or you are not in its team.');
  $('say').inert = type === 'error';
}

async function enter(name) {
  const key = await request('GET', `/rooms/${name}/key`);
  $('key').hidden = !key;
  $('key').href = URL.createObjectURL(new Blob([key]));
  $('title').textContent = name;
  $('entrance').hidden = true;
  $('game').hidden = false;
  $('close').hidden = false;
  location.hash = name;

  room = connect('/pages', { room: name });
  room.on('statusChanged', onStatusChanged);
  room.live('chat', 'history', showChat, { request: {}, apply: addLine });
  followPlayers();
}

on('entrance', 'submit', async ({ submitter }) => {
  const name = $('room').value;
  await request('POST', `/login/${encodeURIComponent($('name').value.trim())}`);
  if (submitter.value === 'open') {
    const guests = $('guests').value.split(',').map(guest => guest.trim()).filter(Boolean);
    await request('PUT', `/rooms/${name}?${new URLSearchParams(guests.map(guest => ['guest', guest]))}`);
  }

  await enter(name);
});

on('say', 'submit', async () => {
  const text = $('text').value;
  $('text').value = '';
  try {
    await room.ask('say', { Text: text });
  } catch (error) {
    if (!error.mayHaveRun) $('text').value ||= text;
    throw error;
  }
});

on('roll', 'click', () => room.ask('roll', {}));
on('close', 'click', () => request('DELETE', `/rooms/${$('room').value}`));

// A room's address can be shared.
$('room').value = location.hash.slice(1);
$('entrance').hidden = false;
showStatus('');
