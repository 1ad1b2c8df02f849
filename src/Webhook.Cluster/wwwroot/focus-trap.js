// Keeps Tab inside the topmost dialog. MudBlazor's trap would hold the focus at its edge for a round trip, and lose those keys.
(() => {
  const dialogs = document.getElementsByClassName('mud-dialog');
  // The browser's own method, which typing.js replaces later.
  const focus = HTMLElement.prototype.focus;

  window.topDialog = () => dialogs[dialogs.length - 1];

  window.isBehindDialog = element => {
    const dialog = topDialog();
    return !!dialog && !dialog.contains(element) && !!element.closest('main, header, footer, .skip, .mud-dialog, .mud-popover');
  };

  addEventListener('focus', event => {
    const { target, relatedTarget } = event;
    if (!(target instanceof Element) || !(target.matches('.mud-focus-trap > [tabindex="0"]') || isBehindDialog(target))) return;
    event.stopPropagation();
    const dialog = topDialog();
    const content = dialog.querySelector('.mud-focus-trap-child-container');
    const controls = usableControlsIn(content);
    const isBeforeContent = target.compareDocumentPosition(content) & Node.DOCUMENT_POSITION_FOLLOWING;
    const isBackwards = isBeforeContent && relatedTarget !== dialog && dialog.contains(relatedTarget);
    focus.call(controls.at(isBackwards ? -1 : 0) ?? content);
  }, true);
})();
