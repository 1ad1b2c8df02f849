// <local-time datetime="2026-01-31T09:00:00Z" text="3 min ago"> shows its text attribute, or else the time in the browser's time
// zone. The tooltip shows both local time and UTC.
const full = new Intl.DateTimeFormat('en-GB', { dateStyle: 'full', timeStyle: 'long' });
const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const minute = new Intl.DateTimeFormat('en-GB', { timeStyle: 'short' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const year = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });

const short = (at, inMinutes) => {
  const now = new Date();
  const date = (at.getFullYear() === now.getFullYear() ? day : year).format(at);
  return `${date}, ${(inMinutes ? minute : time).format(at)}`;
};

// The date in the browser's time zone, as a date field has it: 2026-01-31.
const localDate = at => new Date(Date.UTC(at.getFullYear(), at.getMonth(), at.getDate())).toISOString().slice(0, 10);

// The last `count` days and tomorrow, in the browser's time zone. `now` is the server's time, because the browser's may be wrong.
window.recentDays = (now, count) => Array.from({ length: count + 1 }, (_, index) => {
  const today = new Date(now);
  const start = new Date(today.getFullYear(), today.getMonth(), today.getDate() - count + 1 + index);
  return { start: start.toISOString(), label: day.format(start), date: localDate(start) };
});

customElements.define('local-time', class extends HTMLElement {
  static observedAttributes = ['datetime', 'text', 'minutes'];

  attributeChangedCallback() {
    const at = new Date(this.getAttribute('datetime'));
    if (isNaN(at)) return;
    this.textContent = this.getAttribute('text') ?? short(at, this.hasAttribute('minutes'));
    this.title = `${full.format(at)}\n${at.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  }
});

// <time-zone> names the zone in which the page reads date fields.
customElements.define('time-zone', class extends HTMLElement {
  connectedCallback() { this.textContent = full.resolvedOptions().timeZone ?? 'your local time'; }
});
