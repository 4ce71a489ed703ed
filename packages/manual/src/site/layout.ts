/** The HTML around each article: the header, the navigation and the page's own contents. */
import { MANUAL_URL } from '../search/entry.ts';
import type { Chapter } from './navigation.ts';
import type { Outline } from './outline.ts';
import { escapeHtml } from './text.ts';
import { pageUrl } from './urls.ts';

/** What all pages have in common. */
export interface Layout {
  readonly version: string;
  readonly scriptUrl: string;
  readonly styleUrl: string;
  readonly chapters: readonly Chapter[];
  /** The title of each page, by its file. */
  readonly titles: ReadonlyMap<string, string>;
}

/** A shorter page needs no list of its sections. */
const MIN_LISTED_SECTIONS = 3;

const THEME_ICON = `<svg width="18" height="18" viewBox="0 0 20 20" fill="none" stroke="currentColor" stroke-width="1.5" aria-hidden="true">
<circle cx="10" cy="10" r="6.5"/><path d="M10 3.5a6.5 6.5 0 0 1 0 13z" fill="currentColor"/></svg>`;

/** Returns the whole document of a page. */
export function pageHtml(layout: Layout, file: string, outline: Outline, article: string): string {
  const version = escapeHtml(layout.version);
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escapeHtml(outline.title)} · TDnode ${version}</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="${layout.styleUrl}">
<script src="${layout.scriptUrl}"></script>
</head>
<body>
<a class="skip" href="#page.content">Skip to the content</a>
<header>
<a class="brand" href="${MANUAL_URL}/">TDnode manual <span class="hint">${version}</span></a>
<input type="search" placeholder="Search" aria-label="Search the manual" autocomplete="off">
<button type="button" class="menu" aria-expanded="false">Pages</button>
<a class="console" href="/">Console</a>
<button type="button" class="theme" aria-label="Switch between light and dark">${THEME_ICON}</button>
</header>
<nav class="pages" aria-label="Pages">${navigationHtml(layout, file)}</nav>
<main id="page.content">
<section class="results" aria-label="Search results" hidden></section>
<article>${article}</article>
</main>
${contentsHtml(outline)}
</body>
</html>
`;
}

function navigationHtml({ chapters, titles }: Layout, current: string): string {
  const item = (file: string): string => {
    const mark = file === current ? ' aria-current="page"' : '';
    return `<li><a href="${pageUrl(file)}"${mark}>${escapeHtml(titles.get(file)!)}</a></li>`;
  };
  const chapter = ({ title, files }: Chapter): string => {
    const state = files.includes(current) ? ' open' : '';
    const list = files.map(item).join('');
    return `<details${state}><summary>${escapeHtml(title)}</summary><ul>${list}</ul></details>`;
  };
  return chapters.map(chapter).join('\n');
}

function contentsHtml({ sections }: Outline): string {
  const listed = sections.slice(1).filter(({ heading }) => heading.depth <= 2);
  if (listed.length < MIN_LISTED_SECTIONS) return '';
  const items = listed.map(
    ({ anchor, title }) => `<li><a href="#${escapeHtml(anchor)}">${escapeHtml(title)}</a></li>`,
  );
  return `<nav class="contents" aria-label="On this page"><p>On this page</p><ul>${items.join('')}</ul></nav>`;
}
