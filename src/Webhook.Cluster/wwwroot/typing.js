// The browser owns the focus. Whatever the server does with it comes a round trip late, when the user may be typing elsewhere.
(() => {
  const topDialog = () => [...document.querySelectorAll('.mud-dialog')].at(-1);

  const isBehindDialog = element => {
    const dialog = topDialog();
    return !!dialog && !dialog.contains(element) && !!element.closest('main, header, .mud-dialog, .mud-popover');
  };

  // Enter in a form clicks its submit button. After that, or after Escape, the user has finished with the focused field.
  let hasFinished = false;
  addEventListener('click', ({ target }) => { hasFinished = !!target.closest('button, a'); }, true);
  addEventListener('keydown', ({ key }) => { hasFinished ||= key === 'Escape'; }, true);
  for (const type of ['input', 'focusin']) addEventListener(type, () => { hasFinished = false; }, true);

  window.isTyping = () => !hasFinished && document.activeElement.matches(':read-write');

  // MudBlazor moves the focus in many places that have no setting, and all of them end in this method.
  const focus = HTMLElement.prototype.focus;
  HTMLElement.prototype.focus = function (options) {
    if (!isTyping() && !isBehindDialog(this)) focus.call(this, options);
  };

  // MudBlazor would focus a clicked field again, when the user may have moved on to a button.
  addEventListener('click', event => {
    const field = event.target.closest('.mud-input-control')?.querySelector('.mud-input-slot');
    if (!field || event.target.closest('button')) return;
    event.stopPropagation();
    field.focus();
  }, true);

  // Keeps Tab inside a dialog. MudBlazor's focus trap would hold the focus at its edge for a round trip, and lose those keys.
  addEventListener('focus', event => {
    const { target, relatedTarget } = event;
    if (!(target instanceof Element) || !(target.matches('.mud-focus-trap > [tabindex="0"]') || isBehindDialog(target))) return;
    event.stopPropagation();
    const dialog = topDialog();
    const content = dialog.querySelector('.mud-focus-trap-child-container');
    const controls = usableControlsIn(content);
    const isBeforeContent = target.compareDocumentPosition(content) & Node.DOCUMENT_POSITION_FOLLOWING;
    const isBackwards = isBeforeContent && relatedTarget !== dialog && dialog.contains(relatedTarget);
    focus.call(controls.at(isBackwards ? -1 : 0) ?? content);
  }, true);

  // Focuses a new page's heading, a new dialog, and then any new field that asks for it.
  const seen = new WeakSet();
  new MutationObserver(() => {
    for (const start of document.querySelectorAll('main h1, .mud-focus-trap > .fixed[tabindex="-1"], [data-autofocus]')) {
      if (seen.has(start) || isBehindDialog(start)) continue;
      seen.add(start);
      start.focus({ preventScroll: !start.matches('[data-autofocus]') });
    }
  }).observe(document.body, { subtree: true, childList: true });
})();
