const form = document.getElementById('link');
const open = () => {
  const token = location.hash.slice(1) || history.state?.token;
  form.hidden = !token;
  document.getElementById('without').hidden = !!token;
  if (!token) return;
  form.elements.token.value = token;
  // Remove the token from the URL so that it is not copied, bookmarked or listed in the history. The state survives a reload.
  history.replaceState({ token }, '', location.pathname);
  if (form.dataset.known === 'yes') form.requestSubmit();
};
// After a sign-out, Back must not lead to a working link.
form.addEventListener('submit', () => history.replaceState(null, ''));
open();
// Opening another link in this tab changes only the fragment and does not reload the page.
addEventListener('hashchange', open);
