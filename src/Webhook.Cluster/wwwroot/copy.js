// Handles CopyButton.razor. WebKit writes to the clipboard only during a click, so the server cannot start the write.
(() => {
  const RENEWAL_TIMEOUT = 4000;

  // Resolves to whether the server has renewed the button's text in time.
  const waitForRenewal = button => new Promise(resolve => {
    const finish = isRenewed => {
      observer.disconnect();
      resolve(isRenewed);
    };
    const observer = new MutationObserver(() => finish(true));
    observer.observe(button, { attributeFilter: ['data-version'] });
    setTimeout(() => finish(false), RENEWAL_TIMEOUT);
  });

  // Returns the status to show. Nothing may be awaited before the write, but a ClipboardItem can get its text later.
  const copy = async button => {
    if (!button.dataset.version) {
      await navigator.clipboard.writeText(button.dataset.copy);
      return 'Copied.';
    }

    const renewal = waitForRenewal(button);
    const text = renewal.then(() => new Blob([button.dataset.copy], { type: 'text/plain' }));
    await navigator.clipboard.write([new ClipboardItem({ 'text/plain': text })]);
    return await renewal ? 'Copied.' : 'Copied. The timestamp could not be renewed, and may have expired.';
  };

  let latest;
  addEventListener('click', async event => {
    const button = event.target.closest('[data-copy]');
    if (!button) return;
    // This write replaces the previous one, even if that is still waiting for its text.
    if (latest) latest.status.textContent = '';
    const click = { status: button.nextElementSibling };
    latest = click;
    click.status.textContent = 'Copying …';
    const result = await copy(button).catch(() => button.dataset.blocked);
    if (click !== latest) return;
    click.status.textContent = result;
    announce(click.status);
  }, true);
})();
