/** Renders the Markdown of one page as HTML, with its links led to their places on the site. */
import highlighter from 'highlight.js/lib/common';
import { Parser, Renderer, type Token, type Tokens } from 'marked';
import type { Outline } from './outline.ts';
import { escapeHtml } from './text.ts';
import { attachmentType, attachmentUrl, isPage, linkTarget, pageUrl } from './urls.ts';

/** Reads a file, which is named from the repository's root. */
export type ReadFile = (file: string) => Buffer;

/** A rendered page. */
export interface Article {
  readonly html: string;
  /** The other pages and the attachments that it links to or shows. */
  readonly linkedFiles: ReadonlySet<string>;
}

/** Their long lines wrap, so that a reader sees a statement whole. Printed tables and plans must not. */
const WRAPPED_LANGUAGES = new Set(['sql', 'sh', 'promql']);
const HAS_SCHEME = /^[a-z][a-z0-9+.-]*:/iu;

/** Renders the tokens from which the outline was made. */
export function renderArticle(
  file: string,
  tokens: Token[],
  { anchors }: Outline,
  read: ReadFile,
): Article {
  const renderer = new PageRenderer(file, anchors, read);
  const html = Parser.parse(tokens, { renderer });
  return { html, linkedFiles: renderer.linkedFiles };
}

class PageRenderer extends Renderer {
  readonly linkedFiles = new Set<string>();
  readonly #file: string;
  readonly #anchors: Outline['anchors'];
  readonly #read: ReadFile;

  constructor(file: string, anchors: Outline['anchors'], read: ReadFile) {
    super();
    this.#file = file;
    this.#anchors = anchors;
    this.#read = read;
  }

  override heading(heading: Tokens.Heading): string {
    const tag = `h${heading.depth}`;
    const id = escapeHtml(this.#anchors.get(heading)!);
    const link = `<a class="anchor" href="#${id}" aria-hidden="true" tabindex="-1"></a>`;
    return `<${tag} id="${id}">${this.parser.parseInline(heading.tokens)}${link}</${tag}>\n`;
  }

  override code({ text, lang = '' }: Tokens.Code): string {
    const isKnown = highlighter.getLanguage(lang) !== undefined;
    const html = isKnown ? highlighter.highlight(text, { language: lang }).value : escapeHtml(text);
    const style = WRAPPED_LANGUAGES.has(lang) ? ' class="wraps"' : '';
    return `<pre tabindex="0"${style}><code>${html}</code></pre>\n`;
  }

  /** The pages use HTML only for comments. Anything else, such as `<name>`, is meant as text. */
  override html({ text }: Tokens.HTML | Tokens.Tag): string {
    return text.trimStart().startsWith('<!--') ? '' : escapeHtml(text);
  }

  /** A table that is wider than the screen scrolls by itself. */
  override table(table: Tokens.Table): string {
    return `<div class="table" tabindex="0">${super.table(table)}</div>\n`;
  }

  override tablecell(cell: Tokens.TableCell): string {
    const html = super.tablecell(cell);
    const id = this.#anchors.get(cell);
    return id === undefined ? html : `<td id="${escapeHtml(id)}"${html.slice('<td'.length)}`;
  }

  override link({ href, tokens }: Tokens.Link): string {
    const label = this.parser.parseInline(tokens);
    const to = (url: string): string => `<a href="${escapeHtml(url)}">${label}</a>`;
    if (HAS_SCHEME.test(href)) return to(href);

    const { file, anchor } = linkTarget(this.#file, href);
    if (!isPage(file) && attachmentType(file) === undefined)
      return `${label} <span class="hint">(<code>${escapeHtml(file)}</code> in the source)</span>`;
    this.linkedFiles.add(file);
    return to(isPage(file) ? pageUrl(file) + anchor : attachmentUrl(file));
  }

  override image({ href, text }: Tokens.Image): string {
    const url = this.#imageUrl(linkTarget(this.#file, href).file);
    return `<img src="${escapeHtml(url)}" alt="${escapeHtml(text)}">`;
  }

  #imageUrl(file: string): string {
    // Served as a file, a drawing would lose its styles to the site's content security policy.
    if (file.endsWith('.svg'))
      return `data:image/svg+xml;base64,${this.#read(file).toString('base64')}`;
    if (attachmentType(file) === undefined)
      throw new Error(`${this.#file} shows ${file}, but the site takes only SVG and WebP pictures`);
    this.linkedFiles.add(file);
    return attachmentUrl(file);
  }
}
