// Focuses a new page's heading, a new dialog, and then any new control that has the attribute data-autofocus.
(() => {
  const seen = new WeakSet();

  // A screen reader speaks the description when the focus enters the dialog. MudBlazor has no parameter for it.
  const describe = dialog => {
    const parts = [...dialog.querySelectorAll('[data-description]')];
    parts.forEach((part, index) => { part.id = `${dialog.id}-description-${index}`; });
    if (parts.length > 0) dialog.setAttribute('aria-describedby', parts.map(part => part.id).join(' '));
  };

  new MutationObserver(() => {
    for (const start of document.querySelectorAll('main h1, .mud-focus-trap > .fixed[tabindex="-1"], [data-autofocus]')) {
      if (seen.has(start) || isBehindDialog(start)) continue;
      seen.add(start);
      if (start.matches('.fixed')) describe(topDialog());
      start.focus({ preventScroll: !start.matches('[data-autofocus]') });
    }
  }).observe(document.body, { subtree: true, childList: true });

  // Orca ignores the new focus if the old page took the focused element with it.
  let previous;
  addEventListener('focusin', ({ target }) => {
    // The focus waits here while a page loads its heading.
    if (target.matches('main')) return;
    if (target.matches('main h1') && previous?.isConnected === false) announce(target);
    previous = target;
  });

  // On a phone, the subscription's tabs are off the screen, so navigating alone would seem to do nothing.
  window.showTab = url => {
    Blazor.navigateTo(url);
    document.querySelector('.tabs').focus();
  };
})();
