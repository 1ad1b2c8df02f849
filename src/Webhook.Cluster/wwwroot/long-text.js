// Keeps text that is too large for the connection in the browser, says so at its field, and refuses to save that form. A field's
// data-too-long attribute has its own message. The server checks all shorter text itself.
(() => {
  const DEFAULT_MESSAGE = 'The text has {length} characters, which is too long for this field.';

  // An event contains its value twice, and a message of over 32 KB drops the connection.
  window.isTooLargeToSend = value => new Blob([JSON.stringify(value)]).size > 15_000;

  const withhold = event => {
    const field = event.target;
    const control = field.closest('.mud-input-control');
    if (!control) return;
    let alert = control.querySelector('.too-long');
    if (!isTooLargeToSend(field.value)) {
      alert?.remove();
      return;
    }

    event.stopImmediatePropagation();
    alert ??= control.appendChild(Object.assign(document.createElement('p'), { className: 'too-long' }));
    alert.dataset.announce ??= '';
    alert.textContent = (field.dataset.tooLong ?? DEFAULT_MESSAGE).replace('{length}', field.value.length);
  };
  for (const type of ['input', 'change']) addEventListener(type, withhold, true);

  // Blazor adds a field's value to every other event of that field too.
  const OTHER_EVENTS = [
    'keydown', 'keypress', 'keyup', 'paste', 'focus', 'focusin', 'blur', 'focusout', 'mousedown', 'mouseup', 'click', 'wheel',
    'mousewheel',
  ];
  const isWithheld = target => target instanceof Element && target.matches('.mud-input-control:has(.too-long) .mud-input-slot');
  for (const type of OTHER_EVENTS) addEventListener(type, event => isWithheld(event.target) && event.stopPropagation(), true);

  // The server would save the field's previous text. Enter in a form also clicks its submit button.
  addEventListener('click', event => {
    const dialog = event.target.closest('.mud-dialog-actions :is([type=submit], [data-saves])')?.closest('.mud-dialog');
    const field = dialog?.querySelector('.mud-input-control:has(.too-long) .mud-input-slot:enabled');
    if (!field) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    field.closest('details')?.setAttribute('open', '');
    field.focus({ preventScroll: true });
    const control = field.closest('.mud-input-control');
    control.scrollIntoView({ block: 'center' });
    announce(control.querySelector('.too-long'));
  }, true);
})();
