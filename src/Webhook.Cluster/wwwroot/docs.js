// Collapse the table of contents on narrow screens.
document.querySelector('.docs nav details').open = matchMedia('(width > 56.25em)').matches;

// The subsections of "Sample receivers" become language tabs. The selected language is remembered.
const headings = [];
for (let next = document.getElementById('sample-receivers')?.nextElementSibling; next && !/^H[1-3]$/.test(next.tagName); next = next.nextElementSibling) {
  if (next.tagName === 'H4') headings.push(next);
}
const languages = headings.map(heading => {
  const section = document.createElement('section');
  heading.before(section);
  section.append(heading);
  while (section.nextElementSibling && !/^H[1-4]$/.test(section.nextElementSibling.tagName)) section.append(section.nextElementSibling);
  return { id: heading.id, name: heading.textContent, section };
});

if (languages.length > 0) {
  const tabs = document.createElement('fieldset');
  tabs.className = 'languages';
  tabs.innerHTML = '<legend class="unseen">Language</legend>';
  const show = id => {
    for (const language of languages) {
      language.section.hidden = language.id !== id;
      language.input.checked = language.id === id;
    }
  };
  for (const language of languages) {
    const label = document.createElement('label');
    language.input = Object.assign(document.createElement('input'), { type: 'radio', name: 'language', value: language.id });
    language.input.addEventListener('change', () => {
      localStorage.setItem('language', language.id);
      show(language.id);
    });
    label.append(language.input, language.name);
    tabs.append(label);
  }
  languages[0].section.before(tabs);
  const selected = [location.hash.slice(1), localStorage.getItem('language')].find(id => languages.some(language => language.id === id));
  show(selected ?? languages[0].id);
}

// Highlight strings and comments.
for (const code of document.querySelectorAll('.docs pre code')) {
  const parts = code.textContent.split(/("[^"\n]*"|'[^'\n]*'|`[^`\n]*`|(?<=^|\s)(?:\/\/|#) .*)/m);
  code.replaceChildren(...parts.map((text, i) => i % 2 === 0 ? text
    : Object.assign(document.createElement('span'), { textContent: text, className: /^["'`]/.test(text) ? 'string' : 'comment' })));
}

// The clipboard API is available only in secure contexts (HTTPS or localhost).
if (navigator.clipboard) {
  for (const code of document.querySelectorAll('.docs pre')) {
    const frame = document.createElement('div');
    frame.className = 'code';
    code.before(frame);
    const button = Object.assign(document.createElement('button'), { type: 'button', textContent: 'Copy' });
    button.addEventListener('click', async () => {
      await navigator.clipboard.writeText(code.textContent);
      button.textContent = 'Copied';
      setTimeout(() => button.textContent = 'Copy', 2000);
    });
    frame.append(code, button);
  }
}
