/** The rows of `show alerts` and `show alert states`, prepared for display. Pure. */
import type { Row } from './table.ts';

/** What needs attention comes first. */
const URGENCY: readonly unknown[] = ['firing', 'failing', 'pending', 'paused', 'waiting', 'ok'];

/** Sorts by the status in `column`, then by the alert's name. */
export function byUrgency(rows: readonly Row[], column: string): Row[] {
  return rows.toSorted(
    (a, b) =>
      URGENCY.indexOf(a[column]) - URGENCY.indexOf(b[column]) ||
      String(a['alert_name']).localeCompare(String(b['alert_name'])),
  );
}

/** The members of a JSON object as `a=1, b=x`. Any other text, such as one that was cut short, is returned unchanged. */
export function membersText(json: string): string {
  const members = Array.from(
    json.matchAll(/[{,]("(?:[^"\\]|\\.)*"):("(?:[^"\\]|\\.)*"|[\w.+-]+)/guy),
  );
  if (`${members.map(([member]) => member).join('') || '{'}}` !== json) return json;
  // Numbers keep their digits, which JSON.parse would round.
  const plain = (token: string): string =>
    token.startsWith('"') ? (JSON.parse(token) as string) : token;
  return members.map(([, name, value]) => `${plain(name!)}=${plain(value!)}`).join(', ');
}
