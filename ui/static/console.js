// The key "/" or Ctrl-K leads to the search.
document.addEventListener('keydown', (event) => {
  const search = document.getElementById('q');
  const modified = event.ctrlKey || event.metaKey;
  const typing = event.target.closest('input, textarea, select');
  if (!search || !(modified ? event.key === 'k' : event.key === '/' && !typing)) return;
  event.preventDefault();
  search.focus();
  search.select();
});

// A button "Copy" copies the element before it.
document.addEventListener('click', async (event) => {
  const button = event.target.closest('.copy');
  if (!button) return;
  const text = button.previousElementSibling;
  let copied = true;
  try {
    await navigator.clipboard.writeText(text.textContent);
  } catch {
    // Pages over plain HTTP have no navigator.clipboard.
    getSelection().selectAllChildren(text);
    copied = document.execCommand('copy');
  }
  const status = document.getElementById('copied');
  status.textContent = button.textContent = copied ? 'Copied' : 'Press Ctrl-C';
  setTimeout(() => {
    button.textContent = 'Copy';
    status.textContent = '';
  }, 2000);
});

// A form that changes something is sent only once.
const sent = new Set();
document.addEventListener('submit', (event) => {
  const form = event.target;
  if (form.method !== 'post') return;
  if (sent.has(form)) return event.preventDefault();
  sent.add(form);
  // The browser reads the pressed button after this event, and would leave out a disabled one.
  setTimeout(() => setDisabled(form, sent.has(form)));
});

function setDisabled(form, disabled) {
  for (const button of form.querySelectorAll('button')) button.disabled = disabled;
}

// Back can restore a page whose form was sent. That form needs a new id, or the next change would count as a repeat.
addEventListener('pageshow', (event) => event.persisted && sent.size > 0 && location.reload());

// The forms work again if the user stops loading the next page.
window.navigation?.addEventListener('navigateerror', () => {
  sent.forEach((form) => setDisabled(form, false));
  sent.clear();
});

// The grant form suggests names of the chosen kind.
document.getElementById('holder_kind')?.addEventListener('change', (event) => {
  document.getElementById('holder').setAttribute('list', `known-${event.target.value}s`);
});

// Escape or a click elsewhere closes the menu of actions.
const dropdown = document.querySelector('.dropdown');
document.addEventListener('click', (event) => {
  if (dropdown && !dropdown.contains(event.target)) dropdown.open = false;
});
dropdown?.addEventListener('keydown', (event) => {
  if (event.key !== 'Escape') return;
  dropdown.open = false;
  dropdown.firstElementChild.focus();
});
