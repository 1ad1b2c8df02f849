// Keeps Blazor working in pages that the browser has translated. Translation replaces text nodes with <font> elements, but Blazor
// keeps updating the detached nodes, so the page goes stale and then crashes. This script reinserts each text node, emptied,
// before its <font> element. When Blazor updates the node, the element is removed and the browser translates the new text.
(() => {
  const translations = new WeakMap();
  const originals = new WeakMap();

  const reinsert = (text, font) => {
    translations.set(text, { font, original: text.data });
    originals.set(font, text);
    text.data = '';
    font.before(text);
  };

  const forget = text => {
    const { font, original } = translations.get(text);
    translations.delete(text);
    originals.delete(font);
    font.remove();
    return original;
  };

  const removed = (text, change, changed) => {
    if (translations.has(text)) {
      const { font } = translations.get(text);
      if (text.isConnected && font.isConnected) text.after(font);
      else text.data = forget(text);
      return;
    }
    const font = [...change.addedNodes, change.previousSibling, change.nextSibling]
      .find(node => node?.nodeName === 'FONT' && node.isConnected && !originals.has(node));
    if (!font || text.isConnected) return;
    if (changed.has(text)) font.replaceWith(text);
    else reinsert(text, font);
  };

  // The user switched back to the original language.
  const restored = font => {
    const text = originals.get(font);
    if (text && !font.isConnected) text.data = forget(text);
  };

  const observer = new MutationObserver(changes => {
    const changed = new Set(changes.filter(change => change.type === 'characterData').map(change => change.target));
    for (const text of changed) {
      if (translations.has(text)) forget(text);
    }
    for (const change of changes) {
      for (const node of change.removedNodes) {
        if (node instanceof Text) removed(node, change, changed);
        else restored(node);
      }
    }
    // Discard the mutations that this callback caused.
    observer.takeRecords();
  });
  observer.observe(document.body, { subtree: true, childList: true, characterData: true });
})();
