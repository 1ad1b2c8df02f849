// Blazor starts listening to a file input one round trip after it shows it. Until then, repeat the choice of a file.
// Give up after ten seconds, or a Blazor that has renamed its private field would get the file forever.
addEventListener('change', ({ target, detail }) => {
  if (!target.matches('[type=file]') || '_blazorInputFileNextFileId' in target) return;
  const until = detail?.until ?? performance.now() + 10_000;
  if (performance.now() > until) return;
  setTimeout(() => target.dispatchEvent(new CustomEvent('change', { bubbles: true, detail: { until } })), 50);
}, true);
