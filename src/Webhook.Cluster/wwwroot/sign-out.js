// Drafts survive an expired session, but must not be left for the next user after a sign-out.
document.getElementById('sign-out').addEventListener('submit', () => sessionStorage.clear());
