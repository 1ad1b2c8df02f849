// Shows the notice of a lost connection. Blazor's built-in notice is in a shadow tree, where it cannot follow the theme.
(() => {
  const notice = document.getElementById('components-reconnect-modal');

  // What the user entered in each field, with the latest edit last.
  const edits = new Map();
  const valueOf = field => field.matches('[type=checkbox], [type=radio]') ? field.checked : field.value;
  addEventListener('input', ({ target }) => {
    for (const field of edits.keys()) {
      if (field === target || !field.isConnected) edits.delete(field);
    }
    edits.set(target, valueOf(target));
  }, true);

  // Blazor never resends what a dropped connection has lost, so the server would save other values than the form shows.
  const resend = () => {
    for (const [field, value] of [...edits]) {
      if (field.disabled || valueOf(field) !== value) continue;
      for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, { bubbles: true }));
    }
    // Searches and filters are in the URL. Navigating would close a dialog.
    if (!topDialog()) Blazor.navigateTo(location.href, { replaceHistoryEntry: true });
  };

  // A modal notice would swallow the middle of a value that is being typed. So fields keep working, without Blazor.
  // A new secret must stay within reach too, because a restarted node cannot show it again.
  const show = isModal => {
    notice.close();
    if (isModal && !document.querySelector('.new-secret')) {
      notice.showModal();
    } else {
      notice.open = true;
      announce(notice);
    }
  };
  for (const type of ['input', 'change', 'keydown', 'keyup', 'blur', 'click', 'submit']) {
    document.addEventListener(type, event => {
      if (!notice.open || notice.contains(event.target)) return;
      event.stopImmediatePropagation();
      if (type === 'click' || type === 'submit') event.preventDefault();
    }, true);
  }

  const hide = () => {
    if (!notice.open) return;
    notice.close();
    delete notice.dataset.ended;
    if ([...edits.values()].some(isTooLargeToSend)) location.reload();
    else resend();
  };

  // Only a reload helps now, but that would lose a new secret.
  const giveUp = () => {
    if (!document.querySelector('.new-secret')) {
      location.reload();
      return;
    }

    notice.dataset.ended = '';
    show(false);
  };

  const retry = async () => {
    try {
      if (await Blazor.reconnect()) hide();
      else giveUp();
    } catch {
      // The node is still unavailable, so the notice stays.
    }
  };

  // Gives null while the node is unavailable.
  const askNode = () =>
    fetch(location.href, { method: 'HEAD', redirect: 'manual', signal: AbortSignal.timeout(10000) }).catch(() => null);

  // Blazor takes a refused session for an unavailable node, and would keep the page's data on screen for minutes.
  const isRefusal = response => response?.type === 'opaqueredirect' || response?.status === 403;

  // If an attempt fails on a connection that stays open, Blazor takes the next one for a success, and stops without an event.
  // Otherwise it reports every second of its waits, so 30 s of silence next to a working node mean that it has stopped.
  const maxSilentChecks = 15;
  let silentChecks = 0;

  const watch = async () => {
    const response = notice.open ? await askNode() : null;
    const isTrying = !notice.matches('.components-reconnect-failed, [data-ended]');
    silentChecks = response?.ok && isTrying ? silentChecks + 1 : 0;
    if (isRefusal(response) || silentChecks > maxSilentChecks) giveUp();
    else setTimeout(watch, 2000);
  };
  watch();

  notice.addEventListener('components-reconnect-state-changed', ({ detail: { state } }) => {
    silentChecks = 0;
    if (state === 'show') show(!isTyping());
    else if (state === 'failed') show(true);
    else if (state === 'hide') hide();
    else if (state === 'rejected' || state === 'resume-failed') giveUp();
  });
  notice.addEventListener('cancel', event => event.preventDefault());
  notice.querySelector('.stopped button').addEventListener('click', retry);
  notice.querySelector('.ended button').addEventListener('click', () => location.reload());
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden && notice.matches('.components-reconnect-failed')) retry();
  });
})();
