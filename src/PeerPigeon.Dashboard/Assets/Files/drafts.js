// Document editors. Input is kept until it is saved or discarded: while others change the document, while another one is open, and when the
// page reloads because the peer was away. A draft is a text and the version that it is based on. It is kept only for this browser tab.
const find = field => {
  if (field.pigeonBase)
    return isChanged(field) ? { text: field.value, version: field.pigeonBase.version } : null;
  if (field.value !== '')
    return { text: field.value, version: '' };      // typed before there was anything to change
  try {
    return JSON.parse(sessionStorage.getItem(field.dataset.draft));
  } catch {
    return null;
  }
};

const isChanged = field => field.value !== field.pigeonBase.text;

const base = (field, text, version) => {
  field.pigeonBase = { text, version };
  keep(field);
};

const keep = field => {
  field.toggleAttribute('data-changed', isChanged(field));
  try {
    if (isChanged(field))
      sessionStorage.setItem(field.dataset.draft, JSON.stringify({ text: field.value, version: field.pigeonBase.version }));
    else
      sessionStorage.removeItem(field.dataset.draft);
  } catch {
    // Browser storage is unavailable or full, so the text lasts only as long as the field.
  }
};

Object.assign(window.pigeon, {
  // Shows a version unless there is a draft, and returns the version that the field is based on.
  edit(field, text, version) {
    const draft = find(field);
    const isKept = draft !== null && draft.text !== text;
    const isSame = field.pigeonBase?.text === text;      // a new version with the same value, for other readers
    const shown = isKept ? draft.text : text;
    if (field.value !== shown) field.value = shown;
    base(field, text, isKept && !isSame ? draft.version : version);
    return field.pigeonBase.version;
  },
  // The sent text is now saved as this version, and later input is based on it.
  saved(field, sent, text, version) {
    if (field.value === sent) field.value = text;
    base(field, text, version);
  },
  discard(field, text, version) {
    field.value = text;
    base(field, text, version);
  },
});

document.addEventListener('input', ({ target }) => {
  if (target.pigeonBase) keep(target);
});
