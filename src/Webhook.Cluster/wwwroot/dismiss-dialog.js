// Makes Escape and the Back button close the topmost dialog, as phone users expect of Back. Opening a dialog pushes a copy of the
// page's history entry. In a form with a DiscardGuard, the server decides whether the dialog closes.
(() => {
  const nameOf = state => `${state?._index} ${location.href}`;
  // After a reload, the current history entry may still be a dialog's.
  let copied = history.state?.dialog ? nameOf(history.state) : null;
  // Push an entry only after user input. Otherwise browsers skip all of the page's entries, and Back leaves the dashboard.
  let hasInteracted = false;
  let isReturningToDialog = false;
  for (const type of ['pointerdown', 'keydown']) addEventListener(type, event => { hasInteracted ||= event.isTrusted; }, true);

  const pressEscape = dialog => dialog.dispatchEvent(new KeyboardEvent('keydown', { key: 'Escape', code: 'Escape', bubbles: true }));
  const isOpenList = element => CSS.supports('selector(:open)') && element.closest('select:open');
  const isDisconnected = () => [...document.querySelectorAll('#components-reconnect-modal, #blazor-error-ui')].some(isShown);

  const report = (guard, action) => {
    guard.value = action;
    guard.dispatchEvent(new Event('change', { bubbles: true }));
  };

  // The guard that may be asking, although its question can take a round trip to appear.
  let asking;

  // Lets the dialog grow upwards for the question, so that its buttons stay where they are.
  const expectQuestion = (dialog, guard) => {
    if (!dialog.querySelector('.discard')) {
      dialog.style.setProperty('--gap', `${dialog.parentElement.clientHeight - dialog.getBoundingClientRect().bottom}px`);
    }

    asking = guard;
  };

  const dismissForm = (dialog, guard) => {
    expectQuestion(dialog, guard);
    report(guard, dialog.querySelector('.too-long') ? 'dismiss-unsent' : 'dismiss');
  };

  // Cancel and Save ask about a new secret, and the browser asks before a reload or any other way out of the page.
  addEventListener('click', ({ target }) => {
    const guard = target.closest('.mud-dialog-actions')?.querySelector('[data-dismiss]');
    if (guard) expectQuestion(guard.closest('.mud-dialog'), guard);
  }, true);
  addEventListener('beforeunload', event => {
    if (document.querySelector('.new-secret')) event.preventDefault();
  });

  addEventListener('input', () => {
    if (asking?.isConnected) report(asking, 'edit');
    asking = undefined;
  }, true);

  addEventListener('keydown', event => {
    const dialog = topDialog();
    if (event.key !== 'Escape' || !dialog) return;
    const guard = dialog.querySelector('[data-dismiss]');
    if (event.isComposing || isOpenList(event.target)) {
      // The key is meant for the input method's candidates, or for the list.
      event.stopPropagation();
    } else if (guard) {
      dismissForm(dialog, guard);
    } else if (!dialog.contains(event.target)) {
      // A screen reader can leave the focus on the body, where MudBlazor does not listen.
      pressEscape(dialog);
    } else if (!dialog.closest('.mud-dialog-container').mudKeyInterceptor) {
      // MudBlazor starts listening for keys one round trip after it shows a dialog. Until then, repeat the key press.
      setTimeout(() => dialog.isConnected && pressEscape(dialog), 50);
    }
  }, true);

  new MutationObserver(() => {
    if (!hasInteracted || !topDialog() || history.state?.dialog) return;
    hasInteracted = false;
    copied = nameOf(history.state);
    history.pushState({ ...history.state, dialog: true }, '');
  }).observe(document.body, { subtree: true, childList: true });

  // The Back button's menu can skip several entries. Only the Navigation API says how many.
  let previousEntry;
  window.navigation?.addEventListener('currententrychange', ({ from }) => { previousEntry = from; });

  // Only the server can close a dialog or show another page. Without it, the browser must load the earlier page by itself.
  const leavePage = event => {
    event.stopImmediatePropagation();
    if (copied === nameOf(event.state)) history.back();
    else location.reload();
  };

  addEventListener('popstate', event => {
    if (topDialog() && isDisconnected()) {
      leavePage(event);
      return;
    }

    const isGuarded = !!document.querySelector('[data-dismiss]');
    const leavesForm = isGuarded && copied && previousEntry && !isReturningToDialog;
    const isBack = leavesForm || (!event.state?.dialog && copied === nameOf(event.state));
    copied = event.state?.dialog ? nameOf(event.state) : null;
    hasInteracted = false;
    // Hide these popstate events from Blazor, because the page stays the same.
    if (isBack || (isReturningToDialog && copied)) event.stopImmediatePropagation();
    isReturningToDialog = false;
    if (!isBack) return;
    if (!topDialog()) {
      // The dialog was already closed, so skip its leftover history entry.
      history.back();
      return;
    }

    // A guarded form may stay open, and then needs its entry for the next Back. A new entry would be skipped, as above.
    isReturningToDialog = isGuarded;
    if (isGuarded) history.go(previousEntry ? previousEntry.index - navigation.currentEntry.index : 1);
    pressEscape(topDialog());
  });
})();
