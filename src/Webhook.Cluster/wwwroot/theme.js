// Applies the theme before the first paint to avoid a white flash. The theme menu also calls this object.
window.webhookTheme = {
  chosen: () => {
    const theme = localStorage.getItem('theme');
    return theme === 'light' || theme === 'dark' ? theme : 'system';
  },
  choose: theme => {
    localStorage.setItem('theme', theme);
    document.documentElement.dataset.theme = theme;
  },
};
document.documentElement.dataset.theme = window.webhookTheme.chosen();
