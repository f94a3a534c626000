import { connect } from '/pages/client.js';

const $ = id => document.getElementById(id);
const query = new URLSearchParams(location.search);
const room = connect('/pages', { room: query.get('tenant') });

function showStatus(text) {
  $('status').textContent = text;
}

async function markReady(ticket, button) {
  button.disabled = true;
  try {
    await room.ask('tickets.ready', ticket.Id, { idempotent: true });
  } catch (error) {
    showStatus(error.message);
    button.disabled = false;
  }
}

// textContent keeps markup in a dish or a name as text.
function createItem(ticket) {
  const item = $('ticket').content.cloneNode(true);
  const cook = ticket.Cook === null ? '' : ` · by ${ticket.Cook}`;
  item.querySelector('strong').textContent = ticket.Dish;
  item.querySelector('span').textContent = `No. ${ticket.Id} · table ${ticket.Table + 1}${cook}`;

  const button = item.querySelector('button');
  button.hidden = ticket.Cook !== null || query.get('role') !== 'cook';
  button.addEventListener('click', () => markReady(ticket, button));
  return item;
}

function showTickets(tickets) {
  if (room.getStatus().connected) showStatus('');
  $('cooking').replaceChildren(...tickets.filter(ticket => ticket.Cook === null).map(createItem));
  $('ready').replaceChildren(...tickets.filter(ticket => ticket.Cook !== null).map(createItem).toReversed());
}

function onStatusChanged({ type, code, message }) {
  if (type === 'connected') showStatus('');
  if (type === 'disconnected') showStatus('Reconnecting. The orders below may be out of date.');
  if (type === 'error') showStatus(code === 'unauthorized' ? 'You are signed out. Open a new sign-in link.' : message);
}

$('title').textContent = `Kitchen of ${query.get('tenant')}`;
showStatus('Connecting…');
room.on('statusChanged', onStatusChanged);
room.live('tickets.changed', 'tickets.list', showTickets, { onError: error => showStatus(`The orders may be out of date: ${error.message}`) });
