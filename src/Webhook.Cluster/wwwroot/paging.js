// Shows another page of a list from its first row. The pager is below the list, and keeps the focus for the next turn.
(() => {
  // The server's response may take a while. Other changes of the list, such as a refresh, must not scroll.
  let turn;
  let beganOnPager = false;

  addEventListener('click', event => {
    const pager = event.target.closest(':is(nav, [role=group]).paging');
    // The second half of a double click would land on a row of the new page.
    if (event.detail > 1 && beganOnPager && !pager) {
      event.preventDefault();
      event.stopImmediatePropagation();
      return;
    }

    beganOnPager = !!pager;
    const isTurn = pager && event.target.closest('a, button') && !event.ctrlKey && !event.metaKey && !event.shiftKey;
    const list = isTurn && pager.parentElement;
    turn = list && { list, firstRow: list.querySelector('tbody tr') };
  }, true);

  new MutationObserver(() => {
    const firstRow = turn && turn.list.querySelector('tbody tr');
    if (!firstRow || firstRow === turn.firstRow) return;
    turn = undefined;
    const table = firstRow.closest('table');
    if (table.getBoundingClientRect().top < 0) table.scrollIntoView();
  }).observe(document.body, { subtree: true, childList: true });
})();
