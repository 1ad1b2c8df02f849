// The token stays in the URL, because a phone may reload the page while the customer copies a value from another app.
const byId = id => document.getElementById(id);
const form = byId('invitation');

const show = (id, text) => {
  byId(id).textContent = text ?? '';
  byId(id).hidden = !text;
};

const report = (id, text) => {
  show(id, text);
  announce(byId(id));
};

const clearErrors = () => {
  for (const error of document.querySelectorAll('.error')) show(error.id, null);
  for (const input of form.querySelectorAll('[aria-invalid]')) input.removeAttribute('aria-invalid');
};

const showError = (field, text) => {
  const input = form.elements[field];
  const error = byId(input ? `${input.id}-error` : 'error');
  show(error.id, text);
  // A field's error is spoken when the focus moves there.
  if (!input || input === document.activeElement) announce(error);
  input?.setAttribute('aria-invalid', 'true');
  input?.focus();
};

// Returns the response's JSON. Shows the error and returns null if the request fails.
const post = async (step, fields = {}) => {
  const body = new URLSearchParams({
    ...fields,
    token: location.hash.slice(1),
    __RequestVerificationToken: form.elements.__RequestVerificationToken.value,
  });
  try {
    const response = await fetch(`${form.action}/${step}`, { method: 'POST', body });
    const json = await response.json();
    if (response.ok) return json;
    showError(json.field, json.detail ?? 'Something went wrong. Try again.');
    // A secret and a link stay on the page, which may have the only copy.
    if (response.status === 410) {
      form.hidden = true;
      byId('gone').hidden = false;
    }
  } catch {
    report('error', 'The request failed. Check your connection and try again.');
  }
  return null;
};

// The form has no such checkbox if the platform sends only lessons.
const lessonBox = form.querySelector('[data-lesson-type]');
lessonBox?.addEventListener('change', () => {
  byId('no-lessons').hidden = lessonBox.checked;
  byId('without_lessons').checked = false;
  show('without_lessons-error', null);
});
let hasOtherTypes = false;

// Returns the field to post. Shows the error and returns null if the choice is incomplete.
const readEventTypes = () => {
  if (!lessonBox) return {};
  const types = [...byId('event_types').querySelectorAll(':checked')].map(box => box.value);
  if (types.length === 0) {
    showError('event_types', 'Select at least one event type.');
    return null;
  }
  if (!lessonBox.checked && !byId('without_lessons').checked) {
    byId('no-lessons').hidden = false;
    showError('without_lessons', `Confirm this, or select ${lessonBox.value}.`);
    return null;
  }
  hasOtherTypes = types.some(type => type !== lessonBox.value);
  return { event_types: types.join(' ') };
};

const portalOf = step => `subscriptions/${step.subscription}`;

const test = async () => {
  clearErrors();
  byId('test').disabled = true;
  byId('outcome').className = 'result tone-quiet';
  report('outcome', 'Sending a test event …');
  show('next', null);
  const outcome = await post('test');
  byId('test').disabled = false;
  report('outcome', outcome?.text);
  if (!outcome) return;
  byId('outcome').className = `result tone-${outcome.tone}`;
  const success = hasOtherTypes
    ? 'Events will be delivered as they happen. In the portal, you can follow deliveries and send a test of each type.'
    : 'Results will be delivered as learners complete lessons. In the portal, you can follow deliveries and check your endpoint.';
  report('next', outcome.tone === 'good'
    ? success
    : 'Your settings are saved. Check that your endpoint has the signing secret. To correct the URL or the Authorization header, open the portal and choose Settings.');
};

const verify = async () => {
  const notice = await post('verify');
  byId('verification').className = `result tone-${notice?.tone}`;
  report('verification', notice?.text);
};

const showCreated = step => {
  form.hidden = true;
  byId('created').hidden = false;
  byId('portal').href = portalOf(step);
  report('warning', step.warning);
  byId('secret').value = step.secret ?? '';
  byId('signing').hidden = byId('secret-shown').hidden = !step.secret;
  byId('secret-gone').hidden = !!step.secret;
  if (step.portal) {
    byId('link').value = step.portal.link;
    byId('expiry').setAttribute('datetime', step.portal.valid_until);
    byId('keep').hidden = false;
  }
  const heading = document.querySelector('h1');
  heading.textContent = 'Webhook created';
  heading.focus();
  announce(byId('secret-shown'));
};

form.addEventListener('submit', async event => {
  event.preventDefault();
  clearErrors();
  const button = form.querySelector('button');
  const eventTypes = readEventTypes();
  if (!eventTypes) return;
  const fields = { ...Object.fromEntries(new FormData(form)), ...eventTypes };
  button.disabled = true;
  // Opening renews the cookie with which this browser can get its result again if the response is lost.
  const opened = await post('open');
  const step = opened?.created === false ? await post('accept', fields) : opened;
  button.disabled = false;
  if (!step) return;
  form.reset();
  showCreated(step);
  if (step.repeated) report('warning', 'An earlier request had already created the webhook. If you have edited the form since then, make those changes in the portal.');
  // No test yet: an endpoint that verifies signatures would fail it until it has the secret.
  if (form.dataset.verifies === 'yes' && fields.contact_email.trim()) verify();
});
byId('test').addEventListener('click', test);
for (const row of document.querySelectorAll('.copy')) {
  const [input, button] = row.children;
  const status = row.nextElementSibling;
  input.addEventListener('focus', () => input.select());
  button.addEventListener('click', async () => {
    try {
      await navigator.clipboard.writeText(input.value);
      status.textContent = 'Copied. Keep it in a safe place, such as your password manager.';
    } catch {
      input.focus();
      status.textContent = 'Clipboard access is blocked. Copy the selected text manually.';
    }
    announce(status);
  });
}

post('open').then(step => {
  if (step?.portal || step?.secret) {
    showCreated(step);
  } else if (step?.created) {
    location.replace(new URL(portalOf(step), document.baseURI));
  } else if (step) {
    show('subscription', step.name ?? step.subscription);
    form.hidden = false;
  }
});
// Opening another invitation in this tab changes only the fragment and does not reload the page.
addEventListener('hashchange', () => location.reload());
