{
  // During a database outage, the page notices the sign-out seconds before its response arrives. A reload would then cancel
  // that response, which deletes the cookie and says that the sign-out was not stored.
  const maxResponseMilliseconds = 20000;
  let response;
  window.waitForSignOut = () => response;

  document.getElementById('sign-out').addEventListener('submit', () => {
    response = new Promise(resolve => setTimeout(resolve, maxResponseMilliseconds));
    // Drafts survive an expired session, but must not be left for the next user after a sign-out.
    sessionStorage.clear();
  });
}
