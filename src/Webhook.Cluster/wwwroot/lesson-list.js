// A lesson's checkbox edits the filter's list of ids in the browser. The server's edit would overwrite newer keystrokes.
addEventListener('click', ({ target }) => {
  if (!target.matches('[data-lesson]')) return;
  const field = target.closest('fieldset').querySelector('textarea');
  const withoutInvisibleEnds = id => id.replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, '');
  // Maps each id to its entry in the list, which may be quoted. FilterForm has the same pattern.
  const parse = list => [...list.matchAll(/ *"((?:[^"\r]|"")+)" *(?=[,;\t\r\n]|$)|[^,;\t\r\n]+/g)]
    .map(([entry, quoted]) => [quoted?.replaceAll('""', '"') ?? withoutInvisibleEnds(entry), withoutInvisibleEnds(entry)]);
  const entries = new Map(parse(field.value).filter(([id]) => id));
  const [[id, entry]] = parse(target.dataset.lesson);
  if (target.checked) entries.set(id, entry);
  else entries.delete(id);
  field.value = [...entries.values()].join(', ');
  field.dispatchEvent(new Event('input', { bubbles: true }));
});
