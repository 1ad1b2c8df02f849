// <url-field name="search"> binds the input inside it to a query parameter. The browser owns the text, because whatever the server
// sends back is a round trip old and would overwrite newer keystrokes. The input changes only when something else changes the
// URL, such as a link or the Back button.
const DELAY = 300;
const fields = document.getElementsByTagName('url-field');

customElements.define('url-field', class extends HTMLElement {
  static observedAttributes = ['rendered'];

  // The parameter's value when the input and the URL last agreed.
  #synced;
  #timer;

  constructor() {
    super();
    this.addEventListener('input', () => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.flush(), DELAY);
    });
    this.addEventListener('keydown', event => event.key === 'Enter' && this.flush());
    this.addEventListener('click', event => {
      if (!event.target.closest('button')) return;
      this.#input.value = '';
      this.#input.focus();
      this.#write();
    });
  }

  get #input() { return this.querySelector('input'); }

  get #name() { return this.getAttribute('name'); }

  #valueIn(url) { return url.searchParams.get(this.#name) ?? ''; }

  // Blazor adds the input after this element.
  connectedCallback() { queueMicrotask(() => this.read()); }

  disconnectedCallback() { this.#cancel(); }

  attributeChangedCallback() { if (this.#input) this.read(); }

  // Shows the URL's value if that has changed. With "force", also discards text that is not in the URL yet.
  read(force = false) {
    const value = this.#valueIn(new URL(location));
    if (value === this.#synced && !(force && this.#timer)) return;
    this.#cancel();
    this.#input.value = this.#synced = value;
    if (!this.#input.validity.valid) this.#input.value = '';
  }

  flush() { if (this.#timer) this.#write(); }

  // A link that was rendered before the latest input still has the old value. Replaces that value in the link's URL.
  update(url) {
    if (this.#valueIn(url) === (this.getAttribute('rendered') ?? '') && this.#valueIn(url) !== this.#synced) this.#setIn(url);
  }

  #write() {
    this.#cancel();
    const url = new URL(location);
    // A date is invalid while its year is half typed.
    this.#synced = this.#input.validity.valid ? this.#input.value.trim() : '';
    if (this.#synced === this.#valueIn(url)) return;
    this.#setIn(url);
    Blazor.navigateTo(url.href, { replaceHistoryEntry: true });
  }

  #setIn(url) {
    for (const name of this.getAttribute('resets')?.split(' ') ?? []) url.searchParams.delete(name);
    if (this.#synced) url.searchParams.set(this.#name, this.#synced);
    else url.searchParams.delete(this.#name);
  }

  #cancel() {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }
});

addEventListener('popstate', () => { for (const field of fields) field.read(true); });

// Captures the click before Blazor's router, which ignores a click whose default is prevented.
addEventListener('click', event => {
  const link = event.target.closest('a[href]');
  if (!link) return;
  for (const field of fields) field.flush();
  if (link.pathname !== location.pathname || link.hash || link.target || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const url = new URL(link.href);
  for (const field of fields) field.update(url);
  if (url.href !== link.href) {
    event.preventDefault();
    Blazor.navigateTo(url.href);
  }
  setTimeout(() => { for (const field of fields) field.read(); });
}, true);
