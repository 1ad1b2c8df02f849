// Keeps the keyboard focus when the focused element is disabled, hidden or removed. Browsers would move it to the start of the
// page, outside any open dialog. The focus goes to the first control that has appeared in the element's place. Otherwise it waits
// on the closest remaining ancestor, and returns if the element becomes usable again.
(() => {
  const LAYERS = '.mud-dialog, .mud-popover > *, dialog, body';
  const CONTROLS = 'a[href], button, input, select, textarea, summary, [tabindex="0"], h1[tabindex]';

  // For each layer, the element that was focused last and its ancestors. The most recent layer comes last.
  let places = [];
  let holder;

  const isUsable = element => !element.disabled && element.getClientRects().length > 0;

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

// Moves to the place in a long form that shows this error, and returns whether there is one.
window.focusError = (formId, text) => {
  const place = [...document.querySelectorAll(`#${formId} :is(.mud-input-control, [role=alert])`)]
    .find(element => element.textContent.includes(text));
  place?.closest('details')?.setAttribute('open', '');
  if (isTyping()) return !!place;
  (place?.querySelector('input, textarea') ?? place)?.focus({ preventScroll: true });
  place?.scrollIntoView({ block: 'center' });
  return !!place;
};

// A warning takes its space from the bottom of the form, which may be where the user was typing.
(() => {
  const warnings = document.getElementsByClassName('conflicts');
  let field;
  let shown;
  for (const type of ['focusin', 'input']) {
    addEventListener(type, ({ target }) => { if (target.matches('.mud-dialog :is(input, textarea)')) field = target; }, true);
  }

  new MutationObserver(() => {
    if (warnings[0] === shown) return;
    // A question that took the focus gives it back.
    if (shown?.querySelector('[data-autofocus]') && !shown.isConnected) field?.focus({ preventScroll: true });
    shown = warnings[0];
    if (!shown || !field) return;
    // A text area can be taller than the remaining space, and its text is at the top.
    (field.closest('.mud-input-control') ?? field).scrollIntoView({ block: field.matches('textarea') ? 'start' : 'center' });
  }).observe(document.documentElement, { subtree: true, childList: true });
})();

// On a phone, the subscription's tabs are off the screen, so navigating alone would seem to do nothing.
window.showTab = url => {
  Blazor.navigateTo(url);
  document.querySelector('.tabs').focus();
};
