/** Makes an alert rule of a query. Pure. */
import { verbOf } from './first-tokens.ts';
import { quoteName, quoteText } from './quote.ts';
import { statementsOf } from './statements.ts';

/** The choices for `every`. */
export const INTERVALS = ['1s', '10s', '30s', '1m', '5m', '15m', '1h', '1d'] as const;
/** The choices for `for`. */
export const DELAYS = ['0s', '30s', '1m', '5m', '15m', '1h', '1d'] as const;

/** Returns the query without its semicolon, or undefined unless the text is exactly one query. */
export function soleQueryOf(text: string): string | undefined {
  const [first = '', ...others] = statementsOf(text).map(({ from, to }) => text.slice(from, to));
  return others.length === 0 && ['select', 'with', '('].includes(verbOf(first)) ? first : undefined;
}

/** `every` and `delay` are among the choices above; the other values are free text. */
export function createAlertSql(
  query: string,
  {
    name = '',
    every,
    delay,
    severity = '',
    summary = '',
    targets = '',
  }: Readonly<Record<string, string>>,
): string {
  const notified = targets.toLowerCase().match(/[^\s,，、]+/gu) ?? [];
  return [
    `create alert ${quoteName(name.trim())} every ${every}${delay === DELAYS[0] ? '' : ` for ${delay}`}`,
    severity !== '' && `labels (severity ${quoteText(severity)})`,
    summary !== '' && `annotations (summary ${quoteText(summary)})`,
    notified.length > 0 && `notify ${notified.map(quoteName).join(', ')}`,
    `as ${query}`,
  ]
    .filter(Boolean)
    .join('\n');
}
