const form = document.getElementById('link');
const open = () => {
  const token = location.hash.slice(1);
  form.hidden = !token;
  document.getElementById('without').hidden = !!token;
  if (!token) return;
  form.elements.token.value = token;
  // Remove the token from the URL so that it is not copied, bookmarked or kept in the history.
  history.replaceState(null, '', location.pathname);
  if (form.dataset.known === 'yes') form.requestSubmit();
};
open();
// Opening another link in this tab changes only the fragment and does not reload the page.
addEventListener('hashchange', open);
