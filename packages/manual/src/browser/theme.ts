/** Light and dark. The console stores its choice under the same key, so one switch serves both. */

const KEY = 'tdnode-theme';

/** Applies the stored theme. Without one, the system's setting applies. */
export function applyTheme(): void {
  const chosen = localStorage.getItem(KEY);
  if (chosen !== null) document.documentElement.dataset['theme'] = chosen;
}

/** Stores and applies the theme that is not shown now. */
export function switchTheme(): void {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const shown = document.documentElement.dataset['theme'] ?? system;
  localStorage.setItem(KEY, shown === 'dark' ? 'light' : 'dark');
  applyTheme();
}
