/** Converts between Markdown's tokens, plain text and HTML. */
import type { MarkedToken, Token } from 'marked';

/** Makes text safe for an element or a quoted attribute. */
export function escapeHtml(text: string): string {
  return text.replaceAll(/[&<>"']/gu, (character) => `&#${character.charCodeAt(0)};`);
}

/** The words that a reader sees, without code blocks and tables. */
export function plainText(tokens: readonly Token[]): string {
  const text = (tokens as MarkedToken[]).map(textOfToken).join('');
  return text.replaceAll(/\s+/gu, ' ').trim();
}

function textOfToken(token: MarkedToken): string {
  switch (token.type) {
    case 'code':
    case 'table':
    case 'html':
    case 'image':
    case 'space':
    case 'br':
      return ' ';
    case 'list':
      return token.items.map((item) => ` ${plainText(item.tokens)} `).join('');
    case 'paragraph':
    case 'blockquote':
      return ` ${plainText(token.tokens)} `;
    default:
      if ('tokens' in token && token.tokens !== undefined) return plainText(token.tokens);
      return 'text' in token ? token.text : '';
  }
}
