/** Divides a page into its sections and reference rows, and gives each an anchor. */
import GithubSlugger from 'github-slugger';
import type { MarkedToken, Token, Tokens } from 'marked';
import type { Entry } from '../search/entry.ts';
import { plainText } from './text.ts';
import { pageUrl } from './urls.ts';

/** A heading, and the blocks up to the next heading. */
export interface Section {
  readonly heading: Tokens.Heading;
  readonly title: string;
  readonly anchor: string;
  readonly blocks: MarkedToken[];
}

/** The structure of a page. */
export interface Outline {
  readonly title: string;
  readonly sections: readonly Section[];
  /** The anchors of headings, and of reference rows by their first cell. */
  readonly anchors: ReadonlyMap<Tokens.Heading | Tokens.TableCell, string>;
  readonly entries: readonly Entry[];
}

/** Headings get the anchors that they have on GitHub, for which the pages' links are written. */
export function outlineOf(file: string, tokens: readonly Token[]): Outline {
  const slugger = new GithubSlugger();
  const sections = sectionsOf(file, tokens as MarkedToken[], slugger);
  const page = sections[0]!.title;
  const url = pageUrl(file);
  const anchors = new Map<Tokens.Heading | Tokens.TableCell, string>();
  const entries: Entry[] = [];

  for (const section of sections) {
    const { heading, title, anchor, blocks } = section;
    const tables = blocks.filter((block) => isReferenceTable(file, block));
    const others = blocks.filter((block) => !isReferenceTable(file, block));
    const isFirst = section === sections[0];
    anchors.set(heading, anchor);
    entries.push({
      kind: isFirst ? 'introduction' : 'section',
      url: isFirst ? url : `${url}#${anchor}`,
      page,
      heading: title,
      text: plainText(others),
      details: others.flatMap(detailsOf).join('\n'),
    });
    for (const row of tables.flatMap(({ rows }) => rows)) {
      const described = describeRow(row);
      const rowAnchor = slugger.slug(described.heading);
      anchors.set(row[0]!, rowAnchor);
      entries.push({ kind: 'row', url: `${url}#${rowAnchor}`, page, ...described });
    }
  }
  return { title: page, sections, anchors, entries };
}

function sectionsOf(file: string, tokens: MarkedToken[], slugger: GithubSlugger): Section[] {
  if (tokens[0]?.type !== 'heading') throw new Error(`${file} must begin with its title`);
  const sections: Section[] = [];
  for (const token of tokens) {
    if (token.type === 'heading') {
      const title = plainText(token.tokens);
      sections.push({ heading: token, title, anchor: slugger.slug(title), blocks: [] });
    } else {
      sections.at(-1)!.blocks.push(token);
    }
  }
  return sections;
}

function detailsOf(block: MarkedToken): string[] {
  if (block.type === 'code') return [block.text];
  return block.type === 'table' ? block.rows.flat().map(({ tokens }) => plainText(tokens)) : [];
}

/** The longest cell beside the name is taken for its description. */
function describeRow(row: Tokens.TableCell[]): Pick<Entry, 'heading' | 'text' | 'details'> {
  const name = nameCell(row)!;
  const [text = '', ...others] = row
    .filter((cell) => cell !== name)
    .map(({ tokens }) => plainText(tokens))
    .sort((a, b) => b.length - a.length);
  return { heading: plainText(name.tokens), text, details: others.join(' ') };
}

/** In such a table, each row describes one name: a parameter, a metric or an error. */
function isReferenceTable(file: string, block: MarkedToken): block is Tokens.Table {
  if (!file.startsWith('docs/reference/') || block.type !== 'table') return false;
  return block.rows.every((row) => nameCell(row) !== undefined);
}

function nameCell(row: readonly Tokens.TableCell[]): Tokens.TableCell | undefined {
  const [first] = row;
  if (first?.tokens[0]?.type === 'codespan') return first;
  return row.find(({ tokens }) => tokens.length === 1 && tokens[0]!.type === 'codespan');
}
