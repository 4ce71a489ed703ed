/** Extracts code snippets and their documented output from the pages under docs/connect. */
import { readFileSync } from 'node:fs';

const folder = new URL('../../../docs/connect/', import.meta.url);

/** A code block of a page, with its documented output. */
export interface Snippet {
  readonly page: string;
  readonly language: string;
  readonly code: string;
  /** A substring of the expected output. */
  readonly prints: string;
}

/** The ports that the pages use in their examples, for REST and for PostgreSQL's protocol. */
const PORT = /6041|6032/gu;
const BLOCK = /^```(\w+)\n([^]*?)^```\n(?:\nprints `([^`]+)`)?/gmu;

/** Returns the page's code blocks in the given languages, rewritten to use `port`. */
export function blocksOf(page: string, languages: readonly string[], port: number): Snippet[] {
  const text = readFileSync(new URL(`${page}.md`, folder), 'utf8').replaceAll(PORT, String(port));
  return Array.from(text.matchAll(BLOCK), ([, language, code, prints = '']) => ({
    page,
    language: language!,
    code: code!,
    prints,
  })).filter(({ language }) => languages.includes(language));
}
