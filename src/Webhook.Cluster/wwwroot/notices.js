// Keeps each element with the attribute data-notice inside the topmost dialog. Tab and screen readers reach nothing outside it.
// If Blazor renders a notice, it must be its parent's only child, because Blazor places siblings relative to each other.
(() => {
  const homes = new Map();

  new MutationObserver(() => {
    for (const notice of document.querySelectorAll('[data-notice]')) {
      if (!homes.has(notice)) homes.set(notice, notice.parentElement);
    }

    const content = topDialog()?.querySelector('.mud-focus-trap-child-container');
    for (const [notice, home] of homes) {
      if (!home.isConnected) {
        homes.delete(notice);
        notice.remove();
      } else if (notice.parentElement !== (content ?? home)) {
        (content ?? home).prepend(notice);
      }
    }
  }).observe(document.body, { subtree: true, childList: true });

  // On the page, notices stay at the top of the window. The browser must scroll a focused control clear of them.
  // The margin is for the focus ring, and for a button's border, which Chromium leaves out when it scrolls.
  const MARGIN = 8;
  const sizes = new ResizeObserver(([{ target }]) => {
    const clearance = target.offsetHeight + MARGIN;
    document.documentElement.style.scrollPaddingTop = `${clearance}px`;
    const focused = document.activeElement;
    const isCovered = focused.getBoundingClientRect().top < clearance && !target.contains(focused);
    if (target.offsetHeight > 0 && isCovered && focused.tabIndex >= 0) focused.scrollIntoView({ block: 'nearest' });
  });
  new MutationObserver(() => {
    const banner = document.querySelector('.banner');
    if (banner) sizes.observe(banner);
  }).observe(document.body, { childList: true });
})();
