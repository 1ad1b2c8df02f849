// Closes a <details class="dropdown"> like a menu: on Escape, after a link is chosen, and after a click or a key outside it.
(() => {
  const closeDropdown = ({ type, key, target }) => {
    const dropdown = document.querySelector('.dropdown[open]');
    if (!dropdown) return;
    const isInside = dropdown.contains(target);
    if (isInside && key !== 'Escape' && !(type === 'click' && target.closest('a'))) return;
    dropdown.open = false;
    if (isInside) dropdown.querySelector('summary').focus();
  };
  for (const type of ['click', 'keyup']) addEventListener(type, closeDropdown);
})();
