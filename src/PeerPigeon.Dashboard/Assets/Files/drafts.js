// The forms of DraftForm.razor. What the user types is a draft until it is saved or discarded. A draft has the values of the named fields, and the
// version that the user saw when the typing began. A field with data-stays, such as a recipient, also outlasts a submission.
const unstored = new Map();      // drafts that sessionStorage has refused

const keyOf = form => `pigeon ${document.baseURI} ${form.dataset.draft}`;
const fieldsOf = form => [...form.elements].filter(field => field.name);
const textFieldsOf = form => fieldsOf(form).filter(field => !('stays' in field.dataset));
const valueOf = field => field.type !== 'checkbox' ? field.value : field.checked ? 'on' : '';
const valuesOf = form => Object.fromEntries(fieldsOf(form).map(field => [field.name, valueOf(field)]));
const stateOf = form => form.pigeon ??= { values: {}, version: form.dataset.version ?? '', draftVersion: null, reported: null, sending: new Set() };
const storedValueOf = (form, field) => stateOf(form).values[field.name] ?? '';

function setValue(field, value) {
  if (field.type === 'checkbox') field.checked = value !== '';
  else if (field.value !== value) field.value = value;
}

function load(key) {
  try {
    return unstored.get(key) ?? JSON.parse(sessionStorage.getItem(key));
  } catch {
    return null;
  }
}

// Returns whether the draft would survive a reload.
function store(key, draft) {
  unstored.delete(key);
  try {
    sessionStorage.removeItem(key);
    if (draft) sessionStorage.setItem(key, JSON.stringify(draft));
    return true;
  } catch {
    unstored.set(key, draft);
    return draft === null;
  }
}

// Stores the draft, with the texts that are still being sent, and tells the peer which version it is based on.
function keep(form) {
  const state = stateOf(form);
  const differs = field => valueOf(field) !== storedValueOf(form, field);
  const isChanged = textFieldsOf(form).some(differs);
  state.draftVersion = isChanged ? state.draftVersion ?? state.version : null;
  const sending = [...state.sending];
  const values = valuesOf(form);
  for (const { name } of textFieldsOf(form))
    values[name] = [...sending.map(sent => sent.values[name]), values[name]].filter(Boolean).join('\n');
  const version = sending[0]?.version ?? state.draftVersion;
  const draft = version !== null || fieldsOf(form).some(differs) ? { values, version } : null;
  form.toggleAttribute('data-changed', isChanged);
  form.toggleAttribute('data-unkept', !store(state.key ?? keyOf(form), draft));

  const outdated = state.draftVersion === state.version ? null : state.draftVersion;
  if (state.peer && form.isConnected && outdated !== state.reported) {
    state.reported = outdated;
    state.peer.invokeMethodAsync('OnDraft', outdated).catch(() => state.reported = undefined);
  }
}

function discard(form) {
  for (const field of textFieldsOf(form)) setValue(field, storedValueOf(form, field));
  keep(form);
}

async function submit(form, button) {
  const state = stateOf(form);
  const isInstant = 'instant' in form.dataset;
  if (state.isSubmitting) return;
  const version = button?.dataset.over ?? state.draftVersion ?? state.version;
  const sent = { key: state.draft, version, button: button?.value ?? '', values: valuesOf(form) };
  const { key, draftVersion, version: shownVersion } = state;
  state.isSubmitting = !isInstant;
  if (isInstant) {
    state.sending.add(sent);
    discard(form);
  }

  let savedVersion = null;
  try {
    const json = DotNet.createJSStreamReference(new TextEncoder().encode(JSON.stringify(sent)));
    savedVersion = await state.peer.invokeMethodAsync('SubmitAsync', json);
  } catch {
    // The connection is lost, which the page shows. The draft stays.
  }

  state.isSubmitting = false;
  state.sending.delete(sent);
  if (state.key !== key) {
    // The action has moved the peer to another network, which has its own drafts.
    if (savedVersion !== null) store(key, null);
    return;
  }

  // Until the peer sends the saved values, the submitted ones stand for them.
  if (savedVersion !== null && savedVersion !== shownVersion && state.version === shownVersion && !isInstant)
    Object.assign(state, { values: sent.values, version: savedVersion });
  for (const field of textFieldsOf(form)) {
    if (isInstant && savedVersion === null) setValue(field, [sent.values[field.name], field.value].filter(Boolean).join('\n'));
    else if (!isInstant && savedVersion !== null && valueOf(field) === sent.values[field.name]) setValue(field, storedValueOf(form, field));
  }

  if (isInstant && savedVersion === null) state.draftVersion = draftVersion ?? state.draftVersion;
  else if (!isInstant && savedVersion !== null) state.draftVersion = savedVersion;
  state.reported = undefined;
  keep(form);
}

Object.assign(window.pigeon, {
  // Shows the stored values, unless there is a draft.
  edit(form, peer, values, version) {
    if (!form) return;
    const state = stateOf(form);
    const isSameDraft = state.key === keyOf(form);
    const draft = isSameDraft ? { values: valuesOf(form), version: state.draftVersion } : load(keyOf(form));
    Object.assign(state, { peer, values: values ?? {}, version, draftVersion: draft?.version ?? null, draft: form.dataset.draft, key: keyOf(form) });
    if (!isSameDraft) state.sending.clear();
    for (const field of fieldsOf(form)) {
      const isDrafted = state.draftVersion !== null || 'stays' in field.dataset;
      setValue(field, (isDrafted ? draft?.values[field.name] : null) ?? storedValueOf(form, field));
    }

    keep(form);
    const { early } = state;
    state.early = null;
    if (early) submit(form, early.submitter);
  },
  fill(form, name, text) {
    form.elements[name].value = text;
    stateOf(form).draftVersion = null;
    keep(form);
  },
  discard: form => form && discard(form),
});

document.addEventListener('input', ({ target }) => {
  if (target.form?.dataset.draft) keep(target.form);
});

document.addEventListener('reset', event => {
  if (!event.target.dataset.draft) return;
  event.preventDefault();
  discard(event.target);
});

document.addEventListener('submit', event => {
  const form = event.target;
  if (!form.dataset.draft) return;
  event.preventDefault();
  if (stateOf(form).peer) submit(form, event.submitter);
  else stateOf(form).early = event;
}, true);
