// <local-time datetime="2026-01-31T09:00:00Z" text="3 min ago"> shows its text attribute, or else the time in the browser's time
// zone. The tooltip shows both local time and UTC.
const full = new Intl.DateTimeFormat('en-GB', { dateStyle: 'full', timeStyle: 'long' });
const time = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' });
const day = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' });
const year = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium' });

const short = at => {
  const now = new Date();
  return at.toDateString() === now.toDateString() ? time.format(at)
    : `${(at.getFullYear() === now.getFullYear() ? day : year).format(at)}, ${time.format(at)}`;
};

// The last `count` days and tomorrow, in the browser's time zone. `now` is the server's time, because the browser's may be wrong.
window.recentDays = (now, count) => Array.from({ length: count + 1 }, (_, index) => {
  const today = new Date(now);
  const start = new Date(today.getFullYear(), today.getMonth(), today.getDate() - count + 1 + index);
  return { start: start.toISOString(), label: day.format(start) };
});

customElements.define('local-time', class extends HTMLElement {
  static observedAttributes = ['datetime', 'text'];

  attributeChangedCallback() {
    const at = new Date(this.getAttribute('datetime'));
    if (isNaN(at)) return;
    this.textContent = this.getAttribute('text') ?? short(at);
    this.title = `${full.format(at)}\n${at.toISOString().slice(0, 19).replace('T', ' ')} UTC`;
  }
});
