/** The language and theme switches. */
import { useEffect, useState } from 'preact/hooks';
import { dictionaries, useWords, type Language } from '../words/choose.ts';
import { LanguageIcon, ThemeIcon } from './icons.tsx';

const KEY = 'tdnode-theme';
const prefersDark = matchMedia('(prefers-color-scheme: dark)');

/** Applies the theme saved in this browser. Without one, the system setting applies. */
export function applyTheme(): void {
  const chosen = localStorage.getItem(KEY);
  if (chosen !== null) document.documentElement.dataset['theme'] = chosen;
}

function isDark(): boolean {
  const { theme } = document.documentElement.dataset;
  return theme === undefined ? prefersDark.matches : theme === 'dark';
}

/** Follows the theme, for a canvas, which style sheets do not repaint. */
export function useIsDark(): boolean {
  const [value, setValue] = useState(isDark);
  useEffect(() => {
    const update = (): void => setValue(isDark());
    const observer = new MutationObserver(update);
    observer.observe(document.documentElement, { attributeFilter: ['data-theme'] });
    prefersDark.addEventListener('change', update);
    return () => {
      observer.disconnect();
      prefersDark.removeEventListener('change', update);
    };
  }, []);
  return value;
}

function switchTheme(): void {
  localStorage.setItem(KEY, isDark() ? 'light' : 'dark');
  applyTheme();
}

/** The language props that the login form and the frame pass down. */
export interface LanguageChoice {
  readonly language: Language;
  readonly onLanguage: (language: Language) => void;
}

/** The buttons that switch language and theme. */
export function Preferences({ language, onLanguage }: LanguageChoice) {
  const words = useWords();
  const other: Language = language === 'en' ? 'zh' : 'en';
  return (
    <div class="preferences">
      <button
        type="button"
        class="quiet icon-only"
        lang={other}
        title={dictionaries[other].language}
        aria-label={dictionaries[other].language}
        onClick={() => onLanguage(other)}
      >
        <LanguageIcon />
      </button>
      <button
        type="button"
        class="quiet icon-only"
        aria-label={words.theme.switch}
        onClick={switchTheme}
      >
        <ThemeIcon />
      </button>
    </div>
  );
}
