// A lesson's checkbox edits the filter's list of ids in the browser. The server's edit would overwrite newer keystrokes.
addEventListener('click', ({ target }) => {
  if (!target.matches('[data-lesson]')) return;
  const field = target.closest('fieldset').querySelector('textarea');
  const withoutInvisibleEnds = id => id.replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, '');
  const ids = new Set(field.value.split(/[,;\t\n]/).map(withoutInvisibleEnds).filter(id => id));
  if (target.checked) ids.add(target.dataset.lesson);
  else ids.delete(target.dataset.lesson);
  field.value = [...ids].join(', ');
  field.dispatchEvent(new Event('input', { bubbles: true }));
});
