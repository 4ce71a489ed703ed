/**
 * Finds the names in a refused statement that may only lack backquotes, and returns variants of the
 * statement that have them. The text is searched without a lexer, because a wrong guess costs just
 * one trial. Pure.
 */
import { ErrorCode, type TaosError } from '@tdnode/common';
import { printName } from '@tdnode/sql';

/** A statement with one name in another spelling. */
export interface Respelling {
  readonly text: string;
  /** The name as it must be written. */
  readonly spelling: string;
  /**
   * A control for the trial: the statement with a meaningless name in the same place. If that is
   * accepted too, the respelling is rejected, because its backquotes have only turned a real
   * keyword into an alias. An example is `where` in `from t where order by ts`.
   */
  readonly control?: string | undefined;
}

/** Prometheus' recording rules have colons in their names. */
const WORD = /`[^`]*`?|'[^']*'?|"[^"]*"?|[\w:]+/gu;
/** The parser may accept a name as a keyword, and fail only up to this many words later. */
const WORDS_BEFORE_ERROR = 2;
const UNKNOWN_NAME = '`?`';

/** The likeliest come first. */
export function respellingsOf(text: string, error: TaosError): Respelling[] {
  const words = [...text.matchAll(WORD)].filter(([word]) => /^[a-z_]/iu.test(word));
  return error.code === ErrorCode.TSC_SQL_SYNTAX_ERROR
    ? aroundPosition(text, words, error.position ?? -1)
    : namedInDetail(text, words, error.detail ?? '');
}

/**
 * Replaces every occurrence of `name`, in any case or as its lower case in backquotes, with the
 * spelling that means exactly `name`.
 */
export function withName(text: string, name: string): Respelling {
  const spelling = printName(name);
  const folded = name.toLowerCase();
  const isSame = (word: string): boolean => [folded, `\`${folded}\``].includes(word.toLowerCase());
  return { text: text.replaceAll(WORD, (word) => (isSame(word) ? spelling : word)), spelling };
}

/** The same word may be a keyword elsewhere in the statement, so only one place changes. */
function aroundPosition(
  text: string,
  words: readonly RegExpExecArray[],
  position: number,
): Respelling[] {
  const near = words.filter(({ index }) => index <= position).slice(-1 - WORDS_BEFORE_ERROR);
  return near.reverse().flatMap(({ 0: word, index }) => {
    if (!needsQuotesAnyway(word)) return [];
    const replaced = (by: string): string =>
      text.slice(0, index) + by + text.slice(index + word.length);
    const wasAccepted = index + word.length <= position;
    const control = wasAccepted ? replaced(UNKNOWN_NAME) : undefined;
    const spellings = [...new Set([word.toLowerCase(), word])].map(printName);
    return spellings.map((spelling) => ({ text: replaced(spelling), spelling, control }));
  });
}

function namedInDetail(
  text: string,
  words: readonly RegExpExecArray[],
  detail: string,
): Respelling[] {
  const named = new Set(detail.match(/\w+/gu));
  const suspects = new Set(words.map(([word]) => word));
  return [...suspects]
    .filter(
      (word) =>
        named.has(word.toLowerCase()) && word !== word.toLowerCase() && !needsQuotesAnyway(word),
    )
    .map((word) => withName(text, word));
}

/** Whether a word is no plain name even in lower case: it is a keyword, or has a colon. */
function needsQuotesAnyway(word: string): boolean {
  const folded = word.toLowerCase();
  return printName(folded) !== folded;
}
