// An input turns a pasted line break into a space, which would silently corrupt a masked secret. U+2028 is a line break that an
// input keeps, so the server can reject the value and say where the break is.
addEventListener('paste', event => {
  const field = event.target;
  const text = event.clipboardData.getData('text/plain');
  if (!field.matches?.('[data-secret]:read-write') || !/[\r\n]/.test(text)) return;
  event.preventDefault();
  const lines = text.split(/[\r\n]+/).filter(line => line);
  field.setRangeText(lines.join('\u2028'), field.selectionStart, field.selectionEnd, 'end');
  field.dispatchEvent(new InputEvent('input', { bubbles: true, inputType: 'insertFromPaste' }));
}, true);
