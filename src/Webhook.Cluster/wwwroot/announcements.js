// Has screen readers speak messages, by repeating them in one permanent live region. A region that arrives together with its text
// would be silent. An element with the attribute data-announce is spoken when it appears, and whenever that attribute changes.
// A change of its text alone is silent.
(() => {
  // Screen readers must have noticed the region and any change of the focus, and the user must have stopped typing.
  const DELAY = 400;
  const TYPING_DELAY = 800;
  // An old message would be read again as part of the page. But a stalled Firefox never reports a message that is already gone.
  const LIFETIME = 7000;

  const region = Object.assign(document.createElement('div'), { id: 'announcements', className: 'unseen' });
  region.setAttribute('aria-live', 'polite');
  region.dataset.notice = '';
  document.body.prepend(region);

  const pending = new Set();
  let timer;
  let dueAt = 0;
  let count = 0;

  const textOf = element => element.innerText.split('\n').map(line => line.trim()).filter(line => line)
    .map(line => /[.:?…]$/.test(line) ? line : `${line}.`).join(' ');

  const speak = () => {
    const shown = [...pending].filter(isShown);
    pending.clear();
    const outermost = shown.filter(element => !shown.some(other => other !== element && other.contains(element)));
    const text = [...new Set(outermost.map(textOf))].join(' ').trim();
    if (!text) return;
    // Orca drops a message that is identical to the previous one.
    const message = new Text(text + '\u00a0'.repeat(1 + count++ % 2));
    region.append(message);
    setTimeout(() => message.remove(), LIFETIME);
  };

  const postpone = delay => {
    dueAt = Math.max(dueAt, performance.now() + delay);
    clearTimeout(timer);
    timer = setTimeout(speak, dueAt - performance.now());
  };

  window.announce = element => {
    pending.add(element);
    postpone(DELAY);
  };

  addEventListener('input', ({ inputType }) => inputType && postpone(TYPING_DELAY), true);

  // An error is spoken anyway when the focus moves to it, or to its field.
  addEventListener('focusin', ({ target }) => {
    const place = target.closest('.mud-input-control, .mud-alert[tabindex]');
    for (const element of pending) {
      if (place?.contains(element)) pending.delete(element);
    }
  });

  // MudBlazor renders a field's error, so that has no attribute, and is spoken whenever its text changes.
  const spoken = new WeakMap();
  let parent = region.parentElement;
  new MutationObserver(changes => {
    if (region.parentElement !== parent) {
      parent = region.parentElement;
      region.replaceChildren();
      postpone(DELAY);
    }

    for (const element of document.querySelectorAll('[data-announce], .mud-input-helper-text')) {
      const isFieldHelp = !element.hasAttribute('data-announce');
      const error = element.matches('.mud-input-error') ? element.textContent : null;
      const key = isFieldHelp ? error : element.dataset.announce;
      const wasSetAgain = changes.some(change => change.type === 'attributes' && change.target === element);
      if (key !== null && (key !== spoken.get(element) || wasSetAgain)) announce(element);
      spoken.set(element, key);
    }
  }).observe(document.body, { subtree: true, childList: true, characterData: true, attributeFilter: ['data-announce'] });
})();
