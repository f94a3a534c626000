// What pages need beside Blazor: dialogs, repeated clicks, the clipboard, arrow keys between tabs, and reconnecting after the peer restarts.
window.pigeon = {
  show(dialog) { if (dialog && !dialog.open) dialog.showModal(); },
  hide(dialog) { dialog?.close(); },
  // Brings the outcome of an action into view. It takes the focus if the control that had it is gone.
  reveal(outcome) {
    if (!outcome?.innerText.trim()) return;
    outcome.scrollIntoView({ block: 'nearest' });
    if (document.activeElement !== document.body) return;
    outcome.tabIndex = -1;
    outcome.focus();
  },
  // Scrolls to the end unless the user has scrolled up, and returns whether it is there. Compares with the end as of the last call.
  follow(element, always) {
    const there = always || element.scrollTop + element.clientHeight + 24 >= (element.pigeonEnd ?? 0);
    if (there)
      element.scrollTop = element.scrollHeight;
    element.pigeonEnd = element.scrollHeight;
    return there;
  },
  focus(id) { document.getElementById(id)?.focus(); },
  async copy(text) {
    try {
      await navigator.clipboard.writeText(text);
      return true;
    } catch {
      return false;
    }
  },
};

const ignore = event => {
  event.preventDefault();
  event.stopImmediatePropagation();
};

// The second click of a double-click, or a key that is held, could hit whatever the first one has moved there.
const isControl = ({ target }) => target.closest?.('button:not([data-repeats]), .switch');
window.addEventListener('click', event => {
  if (event.detail > 1 && isControl(event)) ignore(event);
}, true);
window.addEventListener('keydown', event => {
  if (event.repeat && (event.key === 'Enter' ? !event.target.matches?.('textarea:not([data-enter])') : event.key === ' ' && isControl(event)))
    ignore(event);
}, true);

// Hide the button that jumps to the end once the user has scrolled there.
document.addEventListener('scroll', ({ target }) => {
  if (target.classList?.contains('chat'))
    target.toggleAttribute('data-end', target.scrollTop + target.clientHeight + 24 >= target.scrollHeight);
}, true);

document.addEventListener('keydown', event => {
  const tab = event.target.closest?.('[role=tab]');
  const step = { ArrowRight: 1, ArrowLeft: -1, Home: 'first', End: 'last' }[event.key];
  if (!tab || step === undefined) return;
  const tabs = [...tab.parentElement.querySelectorAll('[role=tab]')];
  const next = step === 'first' ? tabs[0] : step === 'last' ? tabs.at(-1) : tabs[(tabs.indexOf(tab) + step + tabs.length) % tabs.length];
  event.preventDefault();
  next.focus();
  next.click();
});

// A field of several lines that sends with Enter, and breaks the line with Shift and Enter.
document.addEventListener('keydown', event => {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing || !event.target.matches?.('textarea[data-enter]')) return;
  event.preventDefault();
  event.target.form.requestSubmit();
});

// Arrow keys on the ring choose peers; they must not scroll the page away.
document.addEventListener('keydown', event => {
  if (event.target.closest?.('.ring[role=listbox]') && /^(Arrow|Home|End)/.test(event.key)) event.preventDefault();
}, { capture: true });

// The peer renders its own status in the heading, and cannot update it once it is gone.
const root = document.documentElement;
const modal = document.getElementById('components-reconnect-modal');
let isGivenUp = false;
let isPolling = false;
let wanted = null;

modal?.addEventListener('components-reconnect-state-changed', event => {
  const state = event.detail?.state;
  isGivenUp ||= state === 'rejected' || state === 'failed';
  root.toggleAttribute('data-lost', state !== 'hide');
  poll();
});

// The page loaded, but its script did not.
if (!window.Blazor) {
  isGivenUp = true;
  root.toggleAttribute('data-lost', true);
  modal?.classList.add('components-reconnect-failed');
  setTimeout(poll, 2000);
}

// The browser would replace the page with its own error. The link is followed when the peer is back.
window.addEventListener('click', event => {
  const link = event.target.closest?.('a[href]');
  if (!root.hasAttribute('data-lost') || !link?.href.startsWith(document.baseURI)) return;
  ignore(event);
  wanted = link.href;
}, true);

// Blazor keeps trying to resume the page for minutes, also when the session has ended. Loading the page again then leads to the login.
async function poll() {
  if (isPolling) return;
  isPolling = true;
  while (root.hasAttribute('data-lost') || wanted) {
    const answer = await probe();
    if (answer === 'ended' || (answer === 'up' && (isGivenUp || wanted))) {
      if (wanted) history.pushState(null, '', wanted);
      location.reload();
      return;
    }

    await new Promise(resolve => setTimeout(resolve, 2000));
  }

  isPolling = false;
}

// A proxy may respond with its own error page, so only the dashboard's own answer counts as up.
async function probe() {
  try {
    const answer = await fetch(new URL('_blazor/initializers', document.baseURI), { cache: 'no-store', redirect: 'manual' });
    if (answer.type === 'opaqueredirect' || answer.status === 401 || answer.status === 403) return 'ended';
    return answer.ok && answer.headers.get('Content-Type')?.startsWith('application/json') ? 'up' : 'down';
  } catch {
    return 'down';
  }
}
