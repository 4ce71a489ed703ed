/** What the build hands to the search. */

/** The URL path of the manual's first page. All other files are below it. */
export const MANUAL_URL = '/manual';

/** The URL path of the list of all entries, as JSON. */
export const ENTRIES_URL = `${MANUAL_URL}/entries.json`;

/** A part of the manual that a search can find: a section, or a row of a reference table. */
export interface Entry {
  /** An introduction is the text before a page's first section. */
  readonly kind: 'introduction' | 'section' | 'row';
  /** A path, with an anchor unless the entry is an introduction. */
  readonly url: string;
  /** The title of its page. */
  readonly page: string;
  /** The title of the section, or the name that the row describes. */
  readonly heading: string;
  /** The sentences, without markup. */
  readonly text: string;
  /** The code blocks and tables, which are searched but not quoted. */
  readonly details: string;
}

/** The URL path that shows the results of a search. */
export function searchUrl(query: string): string {
  return `${MANUAL_URL}/?q=${encodeURIComponent(query)}`;
}

/** Names an entry with its page, such as `Windows › Sessions`. */
export function entryTitle({ page, heading }: Entry): string {
  return heading === page ? page : `${page} › ${heading}`;
}
