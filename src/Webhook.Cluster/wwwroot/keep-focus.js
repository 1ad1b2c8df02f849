// Keeps the keyboard focus when the focused element is disabled, hidden or removed. Browsers would move it to the start of the
// page, outside any open dialog. The focus goes to the first control that has appeared in the element's place. Otherwise it waits
// on the closest remaining ancestor, and returns if the element becomes usable again.
(() => {
  const LAYERS = '.mud-dialog, .mud-popover > *, dialog, body';
  const CONTROLS = 'a[href], button, input:not([type=radio]), :checked[type=radio], select, textarea, summary, [tabindex="0"], '
    + 'h1[tabindex]';

  // For each layer, the element that was focused last and its ancestors. The most recent layer comes last.
  let places = [];
  let holder;

  window.isShown = element => element.getClientRects().length > 0 && getComputedStyle(element).visibility === 'visible'
    && !element.closest('details:not([open]) > :not(summary)');

  const isUsable = element => !element.disabled && isShown(element);

  window.usableControlsIn = parent => [...parent.querySelectorAll(CONTROLS)].filter(isUsable);

  addEventListener('focusin', ({ target }) => {
    if (target === holder) return;
    release();
    const layer = target.closest(LAYERS);
    const ancestors = [];
    for (let parent = target.parentElement; parent; parent = parent.parentElement) ancestors.push(parent);
    places = [...places.filter(place => place.layer !== layer && place.layer.isConnected), { layer, element: target, ancestors }];
  });

  const release = () => {
    holder?.removeAttribute('tabindex');
    holder = undefined;
  };

  const hold = ancestor => {
    if (ancestor === holder) return;
    release();
    if (!ancestor.hasAttribute('tabindex')) {
      holder = ancestor;
      holder.tabIndex = -1;
    }
    ancestor.focus({ preventScroll: true });
  };

  new MutationObserver(changes => {
    const active = document.activeElement;
    if (places.length === 0 || (active && active !== document.body && active !== holder && isUsable(active))) return;
    const place = places.findLast(({ layer }) => isUsable(layer));
    if (!place) return;
    if (isUsable(place.element)) {
      const hasMoved = changes.some(change => [...change.addedNodes].some(node => node.contains(place.element)));
      // If the user has left the element by clicking on the background, no focus was lost.
      if (holder || hasMoved || place !== places.at(-1)) place.element.focus({ preventScroll: true });
      return;
    }

    const ancestor = place.ancestors.find(isUsable);
    const isInDialog = place.layer !== document.body;
    const added = place.element.isConnected ? [] : changes.flatMap(change => [...change.addedNodes]);
    const replacement = added.length > 0 && usableControlsIn(isInDialog ? place.layer : ancestor)
      .find(control => added.some(node => node.contains(control)));
    if (replacement) replacement.focus({ preventScroll: !isInDialog });
    else hold(ancestor);
  }).observe(document.documentElement, { subtree: true, childList: true, attributeFilter: ['disabled', 'hidden'] });
})();
