// When the tab regains focus, redirect to the requested page if the browser now has a session for it.
const returnUrl = document.currentScript.dataset.to;
addEventListener('focus', async () => {
  const response = await fetch(returnUrl, { method: 'HEAD', redirect: 'manual' });
  if (response.ok) location.replace(returnUrl);
});
