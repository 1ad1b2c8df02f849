// Handles the keys of a menu. MudBlazor would go through the items in the order of their creation, which is not the order on the
// screen, and Enter would choose the item that the server believes to have the focus.
(() => {
  const menuAt = element => element.closest('.mud-popover')?.querySelector('[role=menu]');
  const itemsOf = menu => [...menu.querySelectorAll('[role=menuitem]')];

  // Whichever part of a menu MudBlazor focuses, the focus goes to the user's item, or else to the first.
  let current;
  let closing;
  const focus = HTMLElement.prototype.focus;
  HTMLElement.prototype.focus = function (options) {
    const menu = menuAt(this);
    if (!menu) {
      focus.call(this, options);
      return;
    }

    if (menu === closing) return;
    if (!menu.contains(current)) [current] = itemsOf(menu);
    focus.call(current, { preventScroll: true });
  };

  // The server closes the menu later. If that removed the focused item, Orca would not speak the dialog that the item opens.
  const leave = menu => {
    closing = menu;
    document.querySelector('[aria-haspopup=menu][aria-expanded=true]')?.focus();
  };

  addEventListener('click', ({ target }) => {
    if (target.closest('[role=menuitem][aria-disabled=false]')) leave(menuAt(target));
  }, true);

  addEventListener('keydown', event => {
    const menu = menuAt(event.target);
    if (!menu || event.altKey) return;
    // MudBlazor closes the menu, and returns to its button.
    if (event.key === 'Tab') event.preventDefault();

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
    }
  }, true);
})();
