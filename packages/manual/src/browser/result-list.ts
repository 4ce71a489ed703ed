/** Builds the elements that show a search's hits. The query and the hits stay text. */
import { entryTitle } from '../search/entry.ts';
import { excerpt } from '../search/excerpt.ts';
import type { Hit } from '../search/search.ts';

const EXCERPT_LENGTH = 220;

/** A line that screen readers announce. */
export function statusLine(text: string): HTMLElement {
  const line = element('p', text);
  line.setAttribute('role', 'status');
  line.className = 'hint';
  return line;
}

/** Returns the content of the area for results. */
export function resultList(query: string, hits: readonly Hit[]): HTMLElement[] {
  if (hits.length === 0) return [statusLine(`Nothing in the manual matches “${query}”.`)];
  return [statusLine(`Best matches for “${query}”`), element('ol', ...hits.map(resultItem))];
}

function resultItem(hit: Hit): HTMLElement {
  const link = element('a', entryTitle(hit.entry));
  link.href = hit.entry.url;
  return element('li', link, element('p', ...marked(excerpt(hit, EXCERPT_LENGTH), hit.terms)));
}

/** Marks the words that have matched. */
function marked(text: string, terms: readonly string[]): (string | Node)[] {
  return text
    .split(/([\p{L}\p{N}_]+)/u)
    .map((part) => (terms.includes(part.toLowerCase()) ? element('mark', part) : part));
}

function element<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  ...children: (string | Node)[]
): HTMLElementTagNameMap[Tag] {
  const created = document.createElement(tag);
  created.append(...children);
  return created;
}
