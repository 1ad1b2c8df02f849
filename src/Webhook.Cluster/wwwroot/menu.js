// Handles the keys of a menu. MudBlazor would go through the items in the order of their creation, which is not the order on the
// screen, and Enter would choose the item that the server believes to have the focus.
(() => {
  const menuAt = element => element.closest('.mud-popover')?.querySelector('[role=menu]');
  const itemsOf = menu => [...menu.querySelectorAll('[role^=menuitem]')];

  let current;
  // The menu that the user has left, which the server closes a round trip later.
  let closing;
  // The button of a dismissed menu. MudBlazor focuses it once the menu is closed, when the user may have moved on.
  let dismissed;

  // Whichever part of a menu MudBlazor focuses, the focus goes to the user's item, or else to the checked or the first item.
  const focus = HTMLElement.prototype.focus;
  HTMLElement.prototype.focus = function (options) {
    const menu = menuAt(this);
    if (this === dismissed) {
      dismissed = undefined;
    } else if (!menu) {
      focus.call(this, options);
    } else if (menu !== closing) {
      if (!menu.contains(current)) current = menu.querySelector('[aria-checked=true]') ?? itemsOf(menu)[0];
      focus.call(current, { preventScroll: true });
    }
  };

  // If the focused item were removed, Orca would not speak the dialog that the item opens.
  const returnToButton = menu => {
    const button = document.querySelector('[aria-haspopup=menu][aria-expanded=true]');
    closing = menu;
    button?.focus();
    return button;
  };

  addEventListener('click', ({ target }) => {
    if (target.closest('[role^=menuitem][aria-disabled=false]')) returnToButton(menuAt(target));
    else if (target.closest('[aria-haspopup=menu]')) closing = undefined;
  }, true);

  addEventListener('keydown', event => {
    const menu = menuAt(event.target);
    if (!menu || event.altKey) return;
    if (event.key === 'Tab' || event.key === 'Escape') {
      dismissed = returnToButton(menu);
      return;
    }

    const items = itemsOf(menu);
    const index = items.indexOf(event.target);
    const next = { ArrowDown: (index + 1) % items.length, ArrowUp: index - 1, ArrowRight: index, Home: 0, End: -1 }[event.key];
    const chooses = event.key === 'Enter' || event.key === ' ';
    if (next === undefined && !chooses) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    if (chooses) {
      event.target.click();
    } else {
      current = items.at(next);
      current.focus();
      current.scrollIntoView({ block: 'nearest' });
    }
  }, true);
})();
