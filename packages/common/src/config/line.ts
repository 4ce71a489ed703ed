/**
 * The syntax of a line of taos.cfg: a name, an optional `=`, and words. `#` starts a comment. A word
 * may be quoted as `"…"`, `'…'`, or `@…@`, in which `@@` stands for `@`.
 */

/** A line that is neither blank nor a comment. */
export interface ConfigLine {
  readonly name: string;
  readonly words: readonly string[];
  /** Whether a `#` directly follows an unquoted word, of which it may be meant as a part. */
  readonly isCut: boolean;
}

const NAME = /^\s*([a-z]\w*)(?:\s*=|(?!\S))/iu;
const WORD = /\s*(?:@((?:[^@]|@@)*)@|"([^"]*)"|'([^']*)'|@?([^\s#]+))/guy;
/** TDengine's syntax, in which only `@` quotes. */
const PLAIN_WORD = /\s*(?:@((?:[^@]|@@)*)@|@?([^\s#]+))/guy;
/**
 * Quotes and a leading `=` are part of `clusterSecret`, as in every release: the dnodes of a rolling
 * upgrade must read the same value.
 */
const SECRET_NAME = /^\s*(clusterSecret)(?:=|\s+=\s|\s)/iu;

/** Splits a line. Undefined if it has no words. */
export function splitLine(text: string): ConfigLine | undefined {
  const secret = SECRET_NAME.exec(text);
  const head = secret ?? NAME.exec(text);
  if (head === null) return splitPlainLine(text);
  const pattern = secret === null ? WORD : PLAIN_WORD;
  return { name: head[1]!, ...wordsOf(text.slice(head[0].length), pattern) };
}

/** Splits a line as 0.2.0 did, for which `=`, `"` and `'` were ordinary characters. */
export function splitPlainLine(text: string): ConfigLine | undefined {
  const { words, isCut } = wordsOf(text, PLAIN_WORD);
  return words[0] === undefined ? undefined : { name: words[0], words: words.slice(1), isCut };
}

/** The last group of `pattern` is an unquoted word. */
function wordsOf(text: string, pattern: RegExp): Omit<ConfigLine, 'name'> {
  const found = [...text.matchAll(pattern)];
  const last = found.at(-1);
  return {
    words: found.map(([, quoted, ...others]) => quoted?.replaceAll('@@', '@') ?? others.join('')),
    isCut: last?.at(-1) !== undefined && text[last.index + last[0].length] === '#',
  };
}
