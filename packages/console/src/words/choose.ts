/**
 * Language selection: the choice saved in this browser, or else the first supported browser
 * language.
 */
import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { en, type Words } from './en.ts';
import { zh } from './zh.ts';

/** Dictionaries by language code. */
export const dictionaries = { en, zh } as const;

export type Language = keyof typeof dictionaries;

const KEY = 'tdnode-language';

function isLanguage(code: string | null | undefined): code is Language {
  return code !== null && code !== undefined && code in dictionaries;
}

/** Returns the initial language. */
export function firstLanguage(): Language {
  const chosen = localStorage.getItem(KEY);
  if (isLanguage(chosen)) return chosen;
  return navigator.languages.map((tag) => tag.split('-', 1)[0]).find(isLanguage) ?? 'en';
}

/** Saves the choice for later visits. */
export function keepLanguage(language: Language): void {
  localStorage.setItem(KEY, language);
}

export const WordsContext = createContext<Words>(en);

/** Returns the dictionary of the current language. */
export function useWords(): Words {
  return useContext(WordsContext);
}
