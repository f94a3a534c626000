// What pages need beside Blazor: dialogs, the clipboard, arrow keys between tabs, and reconnecting after the peer restarts.
window.pigeon = {
  show(dialog) { if (!dialog.open) dialog.showModal(); },
  hide(dialog) { if (dialog.open) dialog.close(); },
  // Scrolls to the end unless the user has scrolled up, and returns whether it is there. Compares with the end as of the last call.
  follow(element, always) {
    const there = always || element.scrollTop + element.clientHeight + 24 >= (element.pigeonEnd ?? 0);
    if (there)
      element.scrollTop = element.scrollHeight;
    element.pigeonEnd = element.scrollHeight;
    return there;
  },
  // Returns the text as bytes, which are streamed to the peer. Clears the field if the text is no longer than `empties`.
  typed(field, empties) {
    const text = new TextEncoder().encode(field.value);
    if (text.length <= empties) field.value = '';
    return text;
  },
  // Restores a text that was refused, unless the user has typed another one meanwhile.
  giveBack(field, text) { field.value ||= text; },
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
const lost = isLost => document.documentElement.toggleAttribute('data-lost', isLost);

const modal = document.getElementById('components-reconnect-modal');
modal?.addEventListener('components-reconnect-state-changed', event => {
  const state = event.detail?.state;
  lost(state !== 'hide');
  if (state === 'rejected' || state === 'failed') retry();
});

// The page loaded, but its script did not.
if (!window.Blazor) {
  lost(true);
  modal?.classList.add('components-reconnect-failed');
  setTimeout(retry, 2000);
}

// The peer itself is gone: poll until it responds, then reload the page.
async function retry() {
  if (await answers()) location.reload();
  else setTimeout(retry, 2000);
}

// A proxy may respond with its own error page, so only one of the dashboard's own files counts.
async function answers() {
  try {
    const answer = await fetch(new URL('_dashboard/icon.svg', document.baseURI), { cache: 'no-store' });
    return answer.ok && answer.headers.get('Content-Type') === 'image/svg+xml';
  } catch {
    return false;
  }
}
