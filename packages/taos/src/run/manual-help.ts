/** What `help <subject>` prints: the best matches in the manual, with their addresses on a dnode. */
import { closeSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { openManual, readManual } from '@tdnode/common';
import {
  ENTRIES_URL,
  MANUAL_URL,
  entryTitle,
  excerpt,
  openSearch,
  searchUrl,
  type Entry,
  type Hit,
} from '@tdnode/manual';

/** Where the manual is. */
export interface ManualPlace {
  /** The folder of this program's build, which has the manual to search. */
  readonly folder: string;
  /** The REST port of a dnode, which serves the pages, such as `http://hadoop1:6041`. */
  readonly origin: string;
}

const SHOWN_HITS = 3;
/** With its indentation, an excerpt fits a terminal of 80 columns. */
const EXCERPT_LENGTH = 76;

/** Searches the manual for the subject. */
export async function manualHelp(
  subject: string,
  { folder, origin }: ManualPlace,
): Promise<string> {
  const allMatches = origin + searchUrl(subject);
  const entries = await readEntries(folder);
  if (entries === undefined) return `Search the manual at ${allMatches}\n\n`;

  const search = await openSearch(entries);
  const hits = search(subject, SHOWN_HITS);
  if (hits.length === 0)
    return `Nothing in the manual matches that. Its pages: ${origin}${MANUAL_URL}/\n\n`;
  return `${hits.map((hit) => hitText(hit, origin)).join('')}All matches: ${allMatches}\n\n`;
}

function hitText(hit: Hit, origin: string): string {
  const lines = [entryTitle(hit.entry), excerpt(hit, EXCERPT_LENGTH), origin + hit.entry.url];
  return `${lines.filter((line) => line !== '').join('\n  ')}\n\n`;
}

async function readEntries(folder: string): Promise<Entry[] | undefined> {
  const descriptor = openManual(folder);
  if (descriptor === undefined) return undefined;
  try {
    const files = await readManual(descriptor);
    const { gzip } = files.find(({ path }) => path === ENTRIES_URL)!;
    return JSON.parse(gunzipSync(Buffer.from(gzip, 'base64')).toString('utf8')) as Entry[];
  } finally {
    closeSync(descriptor);
  }
}
