// Keeps the user's place in a long form in view when an error, a warning or a question appears.
(() => {
  // Moves to the place that shows this error, and returns whether there is one.
  window.focusError = (formId, text) => {
    const place = [...document.querySelectorAll(`#${formId} :is(.mud-input-control, .mud-alert[tabindex])`)]
      .find(element => element.textContent.includes(text));
    place?.closest('details')?.setAttribute('open', '');
    if (!place || (isTyping() && !place.contains(document.activeElement))) return !!place;
    (place.querySelector('input, textarea') ?? place).focus({ preventScroll: true });
    // The footer's message can arrive together with this call, and its observer would then scroll last.
    queueMicrotask(() => place.scrollIntoView({ block: 'center' }));
    return true;
  };

  const warnings = document.getElementsByClassName('conflicts');
  let field;
  let control;
  let shown;
  const remember = ({ target }) => {
    if (target.matches('.mud-dialog :is(input, textarea)')) field = target;
    if (target.matches('.mud-dialog :not([tabindex="-1"], .discard *)')) control = target;
  };
  for (const type of ['focusin', 'input']) addEventListener(type, remember, true);

  // "Keep editing" gives the focus back immediately, so that the next keys reach the field.
  addEventListener('click', ({ target }) => {
    if (target.closest('.discard [data-autofocus]')) control?.focus({ preventScroll: true });
  }, true);

  // Only the browser sees an incomplete date. CSS shows its error, which is spoken only if it is shown.
  const checkRange = ({ target }) => target.matches('.range input') && announce(document.querySelector('.range-error'));
  for (const type of ['focusout', 'invalid']) addEventListener(type, checkRange, true);

  new MutationObserver(() => {
    if (warnings[0] === shown) return;
    // The footer's buttons can have the focus only once the question is gone.
    if (shown?.matches('.discard') && !shown.isConnected) {
      control?.focus({ preventScroll: true });
      control?.scrollIntoView({ block: 'nearest' });
    }

    shown = warnings[0];
    if (!shown) return;
    // A warning takes its space from the bottom of the form, which may be where the user was typing or a new secret is shown.
    const secret = shown.closest('.mud-dialog').querySelector('.new-secret');
    if (secret) {
      secret.scrollIntoView({ block: 'end' });
      return;
    }

    const place = field?.closest('.mud-input-control') ?? field;
    // A text area can be taller than the remaining space, and its text is at the top.
    place?.scrollIntoView({ block: place.querySelector('textarea') ? 'start' : 'center' });
  }).observe(document.body, { subtree: true, childList: true });

  // In a low window, the footer scrolls with the form. Its new message then matters more than the user's place.
  // So does a page's refusal, which can be far from its button.
  new MutationObserver(changes => {
    const message = changes.flatMap(change => [...change.addedNodes])
      .find(node => node instanceof Element && node.matches('.mud-dialog-actions > .mud-alert, [data-reveal]'));
    message?.scrollIntoView({ block: 'nearest' });
    message?.querySelector('[data-autofocus]')?.scrollIntoView({ block: 'nearest' });
  }).observe(document.body, { subtree: true, childList: true });
})();
