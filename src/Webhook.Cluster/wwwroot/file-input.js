// Blazor starts listening to a file input one round trip after it shows it. Until then, repeat the choice of a file.
addEventListener('change', ({ target }) => {
  if (!target.matches('[type=file]') || '_blazorInputFileNextFileId' in target) return;
  setTimeout(() => target.dispatchEvent(new Event('change', { bubbles: true })), 50);
}, true);
