/** Derives the site's navigation from the manual's index. */
import { walkTokens, type Token } from 'marked';
import type { Outline } from './outline.ts';
import { INDEX_FILE, isPage, linkTarget } from './urls.ts';

/** A heading of the index, with the pages that it lists. */
export interface Chapter {
  readonly title: string;
  readonly files: readonly string[];
}

/** Leaves out the index's last section, which is for contributors. */
export function withoutInternals(index: string): string {
  return index.split(/^## Internals\s*$/mu)[0]!;
}

/** Each page is in the first chapter that links to it. */
export function chaptersOf({ sections }: Outline): Chapter[] {
  const listed = new Set<string>();
  return sections.slice(1).map(({ title, blocks }) => {
    const files = linkedPages(blocks).filter((file) => !listed.has(file));
    for (const file of files) listed.add(file);
    return { title, files };
  });
}

function linkedPages(blocks: Token[]): string[] {
  const files = new Set<string>();
  void walkTokens(blocks, (token) => {
    if (token.type === 'link') files.add(linkTarget(INDEX_FILE, token.href as string).file);
  });
  return [...files].filter(isPage);
}
