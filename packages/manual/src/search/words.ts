/** Splits the manual and the reader's query into words. */

const WORD = /[\p{L}\p{N}_]+/gu;
/** The places where `max_size` and `memoryLimit` split into their parts. */
const PART_BOUNDARY = /_|(?<=\p{Ll})(?=\p{Lu})/u;
/** The words of a question such as "how do I restore a backup" that say nothing of its subject. */
const FILLERS = new Set('a an are can do does how i is my of the to what why'.split(' '));

/** A name such as `max_size` is one word. */
export function wordsOf(text: string): string[] {
  return text.match(WORD) ?? [];
}

/** The terms under which a word is found: the word itself, and the parts of a name. */
export function termsOf(word: string): string[] {
  const parts = word.split(PART_BOUNDARY).filter((part) => part !== '');
  return [...new Set([word, ...parts].map((term) => term.toLowerCase()))];
}

/** The words to search for. Fillers count only if the query has nothing else. */
export function subjectOf(query: string): string[] {
  const words = wordsOf(query.toLowerCase());
  const subject = words.filter((word) => !FILLERS.has(word));
  return subject.length > 0 ? subject : words;
}
