/** Builds the files of the site, by following the links from the manual's index. */
import { Lexer } from 'marked';
import { ENTRIES_URL, MANUAL_URL } from '../search/entry.ts';
import { pageHtml, type Layout } from './layout.ts';
import { chaptersOf, withoutInternals } from './navigation.ts';
import { outlineOf, type Outline } from './outline.ts';
import { renderArticle, type Article, type ReadFile } from './render.ts';
import { INDEX_FILE, attachmentType, attachmentUrl, isPage, linkTarget, pageUrl } from './urls.ts';

/** A file of the site, before compression. */
export interface BuiltFile {
  readonly url: string;
  readonly type: string;
  readonly content: string | Buffer;
}

interface Page extends Article {
  readonly outline: Outline;
}

/** The server sends this page for every path that the site lacks. It is built as if it lay beside the index. */
const MISSING_FILE = linkTarget(INDEX_FILE, '404.md').file;
const MISSING_TEXT = `# Page not found

The manual of this release has no such page. Search for its subject, or see the [list of all pages](README.md).
`;

/** Returns all files but the script and the style sheet. */
export function buildSite(
  read: ReadFile,
  release: Pick<Layout, 'version' | 'scriptUrl' | 'styleUrl'>,
): BuiltFile[] {
  const pages = new Map<string, Page>();
  const files: BuiltFile[] = [];
  // The loop also visits the files that it adds.
  const reached = new Set([INDEX_FILE, MISSING_FILE]);
  for (const file of reached) {
    if (isPage(file)) {
      const page = readPage(file, read);
      pages.set(file, page);
      for (const linked of page.linkedFiles) reached.add(linked);
    } else {
      files.push({ url: attachmentUrl(file), type: attachmentType(file)!, content: read(file) });
    }
  }

  const layout: Layout = {
    ...release,
    chapters: chaptersOf(pages.get(INDEX_FILE)!.outline),
    titles: new Map(Array.from(pages, ([file, { outline }]) => [file, outline.title])),
  };
  for (const [file, { outline, html }] of pages) {
    const content = pageHtml(layout, file, outline, html);
    files.push({ url: pageUrl(file), type: 'text/html; charset=utf-8', content });
  }

  // The index only repeats the titles of the other pages.
  const searched = [...pages].filter(([file]) => file !== INDEX_FILE && file !== MISSING_FILE);
  const entries = searched.flatMap(([, { outline }]) => outline.entries);
  files.push({ url: ENTRIES_URL, type: 'application/json', content: JSON.stringify(entries) });
  return files;
}

/** The URL path of a script or style sheet, whose name must have a hash of its content. */
export function assetUrl(name: string): string {
  return `${MANUAL_URL}/assets/${name}`;
}

function readPage(file: string, read: ReadFile): Page {
  const tokens = Lexer.lex(markdownOf(file, read));
  const outline = outlineOf(file, tokens);
  return { outline, ...renderArticle(file, tokens, outline, read) };
}

function markdownOf(file: string, read: ReadFile): string {
  if (file === MISSING_FILE) return MISSING_TEXT;
  const text = read(file).toString('utf8');
  return file === INDEX_FILE ? withoutInternals(text) : text;
}
