/** Where each file of the repository is on the site. Files are named from the repository's root. */
import path from 'node:path';
import { MANUAL_URL } from '../search/entry.ts';

/** The page whose lists are the navigation. */
export const INDEX_FILE = 'docs/README.md';

const OUTSIDE_DOCS = new Map([
  ['README.md', 'overview'],
  ['CHANGELOG.md', 'changelog'],
]);

/** The types of the files that a page may show or offer. Settings are plain text, so that browsers show them. */
const ATTACHMENT_TYPES = new Map([
  ['.webp', 'image/webp'],
  ['.json', 'application/json'],
  ...['.cfg', '.conf', '.service', '.yaml', '.yml'].map(
    (extension) => [extension, 'text/plain; charset=utf-8'] as const,
  ),
]);

/** Whether a file is a page for users. */
export function isPage(file: string): boolean {
  if (OUTSIDE_DOCS.has(file)) return true;
  return file.startsWith('docs/') && file.endsWith('.md') && !file.startsWith('docs/internals/');
}

/** `docs/query/pivot.md` is at `/manual/query/pivot`, and a README at the path of its folder. */
export function pageUrl(file: string): string {
  const name = OUTSIDE_DOCS.get(file) ?? file.slice('docs/'.length, -'.md'.length);
  return `${MANUAL_URL}/${name}`.replace(/\/README$/u, '');
}

/** The content type of a file that the site serves unchanged. Undefined for any other file. */
export function attachmentType(file: string): string | undefined {
  return ATTACHMENT_TYPES.get(path.posix.extname(file));
}

/** The URL path of a file that the site serves unchanged. */
export function attachmentUrl(file: string): string {
  return `${MANUAL_URL}/${file.replace(/^docs\//u, '')}`;
}

/** Resolves a relative link on the page `from`. The anchor is empty, or begins with `#`. */
export function linkTarget(from: string, link: string): { file: string; anchor: string } {
  const [name = '', anchor] = link.split('#');
  return {
    file: name === '' ? from : path.posix.join(path.posix.dirname(from), name),
    anchor: anchor === undefined ? '' : `#${anchor}`,
  };
}
