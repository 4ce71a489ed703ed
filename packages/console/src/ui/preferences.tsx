/** The language and theme switches. */
import { dictionaries, useWords, type Language } from '../words/choose.ts';
import { ThemeIcon } from './icons.tsx';

const KEY = 'tdnode-theme';

/** Applies the theme saved in this browser. Without one, the system setting applies. */
export function applyTheme(): void {
  const chosen = localStorage.getItem(KEY);
  if (chosen !== null) document.documentElement.dataset['theme'] = chosen;
}

function isDark(): boolean {
  const { theme } = document.documentElement.dataset;
  return theme === undefined
    ? matchMedia('(prefers-color-scheme: dark)').matches
    : theme === 'dark';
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
      <button type="button" class="quiet" lang={other} onClick={() => onLanguage(other)}>
        {dictionaries[other].language}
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
