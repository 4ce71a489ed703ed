/** Quotes the part of a hit that shows why it matches. */
import type { Hit } from './search.ts';

/** Returns up to `length` characters of whole words, from the first sentence that matches. */
export function excerpt({ entry, terms }: Hit, length: number): string {
  const matches = (text: string): boolean => terms.some((one) => text.toLowerCase().includes(one));
  const sentences = entry.text.split(/(?<=[.:?]) /u);
  // If the heading matches, the entry is about the query from its first sentence on.
  const first = matches(entry.heading) ? 0 : Math.max(0, sentences.findIndex(matches));
  const text = sentences.slice(first).join(' ');
  if (text.length <= length) return text;
  const lastSpace = text.lastIndexOf(' ', length);
  return `${text.slice(0, lastSpace > 0 ? lastSpace : length)} …`;
}
