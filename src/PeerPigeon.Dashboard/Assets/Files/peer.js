// The browser as a member of the mesh: the unmodified npm package PeerPigeon 1.1.3, and a page around it.
const element = id => document.getElementById(id);
const { missing } = document.body.dataset;
// If this host is the hub, its address is derived from the page's, because only the browser knows a proxy's prefix.
const hub = document.body.dataset.hub && new URL(document.body.dataset.hub, document.baseURI).href.replace(/^http/, 'ws');
const maxName = Number(document.body.dataset.name), maxMessage = Number(document.body.dataset.most);
const maxLines = 300;
let mesh = null;
// Messages typed while there was no link, each with its line in the chat. The package would drop them.
const held = [];

const fail = why => {
  element('why').textContent = why;
  element('missing').hidden = false;
  element('page').hidden = true;
};

// No microphone for a page that only chats; read by the package when it starts.
window.DISABLE_LOCALHOST_MEDIA_REQUEST = true;

// The package names STUN servers of Google and has no option for others, so each connection gets the dashboard's servers instead.
const useOwnStunServers = () => {
  const iceServers = document.body.dataset.stun.split(' ').filter(Boolean).map(urls => ({ urls }));
  window.RTCPeerConnection = class extends window.RTCPeerConnection {
    constructor(configuration) {
      super({ ...configuration, iceServers });
    }
  };
};

const load = () => new Promise((resolve, reject) => {
  const script = document.createElement('script');
  script.src = 'peer/peerpigeon-browser.js';
  script.onload = resolve;
  script.onerror = () => reject(new Error('The package could not be loaded.'));
  document.head.append(script);
});

const show = (state, kind) => {
  const pill = element('state');
  pill.className = `pill ${kind}`;
  if (pill.textContent !== state) pill.textContent = state;
};

const line = (who, text, own, direct) => {
  const chat = element('chat');
  chat.querySelector('.none')?.remove();
  const article = document.createElement('article');
  article.className = `line${own ? ' own' : ''}${direct ? ' direct' : ''}`;
  const header = document.createElement('header');
  const name = document.createElement('strong');
  name.textContent = own ? 'You' : who.slice(0, 8);
  const time = document.createElement('time');
  time.textContent = new Date().toTimeString().slice(0, 8);
  header.append(name, direct ? ' direct ' : ' ', time);
  const content = document.createElement('p');
  content.textContent = text;
  article.append(header, content);
  chat.append(article);
  while (chat.childElementCount > maxLines) chat.firstElementChild.remove();
  chat.scrollTop = chat.scrollHeight;
  return article;
};

const mark = (article, text, failed) => {
  const footer = article.querySelector('footer') ?? article.appendChild(document.createElement('footer'));
  footer.className = failed ? 'failed' : '';
  footer.textContent = text;
};

// The package counts a peer as connected before its data channel is open, and drops what is sent in between.
const openLinks = () => [...mesh?.connectionManager?.peers.values() ?? []].filter(peer => peer.dataChannel?.readyState === 'open').length;

const send = async ({ text, article }) => {
  const id = await mesh.sendMessage(text).catch(() => null);
  const links = id ? openLinks() : 0;
  mark(article, links > 0 ? `sent to ${links} ${links === 1 ? 'neighbour' : 'neighbours'}` : 'not sent', links === 0);
};

const sendHeld = () => {
  if (openLinks() > 0) held.splice(0).forEach(send);
};

const refresh = () => {
  const connected = mesh?.connected ?? false;
  const peers = mesh ? mesh.getConnectedPeerIds() : [];
  if (!mesh) show('Not connected', 'off');
  else if (peers.length > 0) show(`In ${mesh.networkName}`, 'good');
  else show(connected ? `Waiting for a peer in ${mesh.networkName}` : 'Connecting', 'warn');
  sendHeld();
  element('connect').textContent = mesh ? 'Disconnect' : 'Connect';
  element('network').disabled = mesh !== null;
  element('text').disabled = element('send').disabled = !mesh;
  element('id').textContent = mesh?.peerId ?? '–';
  const list = element('peers');
  const shown = peers.join();
  if (list.dataset.shown === shown) return;
  list.dataset.shown = shown;
  list.replaceChildren(...peers.map(id => {
    const item = document.createElement('li');
    item.className = 'mono';
    item.textContent = id.slice(0, 8);
    return item;
  }));
};

async function connect() {
  const { PeerPigeonMesh } = window.PeerPigeon;
  const networkName = element('network').value.trim();
  if (networkName.length > maxName) throw new Error(`network name of ${networkName.length} characters exceeds ${maxName}; shorten it`);
  mesh = new PeerPigeonMesh({ networkName });
  mesh.addEventListener('messageReceived', message => {
    if (message.from !== mesh?.peerId)
      line(message.from, typeof message.content === 'string' ? message.content : JSON.stringify(message.content), false, message.direct === true);
  });
  for (const event of ['statusChanged', 'peerConnected', 'peerDisconnected', 'peersUpdated']) mesh.addEventListener(event, refresh);
  await mesh.init();
  refresh();
  await mesh.connect(hub);
  refresh();
}

async function disconnect() {
  const leaving = mesh;
  mesh = null;
  leaving.disconnect();
  for (const { article } of held.splice(0)) mark(article, 'not sent: no peer connected', true);
  refresh();
}

element('form').addEventListener('submit', async event => {
  event.preventDefault();
  element('note').textContent = '';
  element('connect').disabled = true;
  try {
    await (mesh ? disconnect() : connect());
  } catch (error) {
    element('note').textContent = `Not connected: ${error.message}`;
    if (mesh) await disconnect();
  }
  element('connect').disabled = false;
  refresh();
});

element('text').addEventListener('keydown', event => {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
  event.preventDefault();
  event.target.form.requestSubmit();
});

// Networks to choose from are those of the hub; 1.1.3's keeps no list.
async function list() {
  try {
    const answer = await fetch(new URL('networks', hub.replace(/^ws/, 'http').replace(/\/?$/, '/')));
    const networks = await answer.json();
    element('networks').replaceChildren(...networks.map(({ name }) => new Option(name)));
  } catch {
    // Any name can be typed.
  }
}

element('say').addEventListener('submit', event => {
  event.preventDefault();
  const text = element('text').value;
  if (!text.trim() || !mesh) return;
  const bytes = new TextEncoder().encode(JSON.stringify(text)).length;
  if (bytes > maxMessage) {
    element('note').textContent = `Not sent: a message of ${bytes} bytes exceeds the limit of ${maxMessage}; split it.`;
    return;
  }

  element('text').value = '';
  element('note').textContent = '';
  const article = line(mesh.peerId, text, true, false);
  mark(article, 'waiting for a peer', false);
  element('chat').scrollTop = element('chat').scrollHeight;
  held.push({ text, article });
  sendHeld();
});

if (document.body.dataset.private) {
  element('private').hidden = false;
} else if (missing) {
  fail(missing);
} else if (!hub) {
  fail('This peer has no hub yet, and a browser needs one to join.');
} else {
  try {
    useOwnStunServers();
    await load();
    element('hub').textContent = hub;
    element('page').hidden = false;
    refresh();
    setInterval(sendHeld, 500);      // the package has no event for a data channel that opens late
    list();
  } catch (error) {
    fail(error.message);
  }
}
