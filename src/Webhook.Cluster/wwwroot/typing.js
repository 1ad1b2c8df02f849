// The browser owns the focus. Whatever the server does with it comes a round trip late, when the user may be typing elsewhere.
(() => {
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
})();
