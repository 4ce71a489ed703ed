/** The order of alerts, and the text of their labels and values. */
import { expect, test } from 'vitest';
import { byUrgency, membersText } from './alerts.ts';

test('firing alerts come first, then by name', () => {
  const rows = ['a ok', 'c firing', 'd failing', 'b firing'].map((text) => ({
    alert_name: text[0]!,
    status: text.slice(2),
  }));
  expect(byUrgency(rows, 'status').map((row) => row['alert_name'])).toEqual(['b', 'c', 'd', 'a']);
});

test.for([
  ['{}', ''],
  ['{"tbname":"a,\\"b","v":9007199254740993,"x":null}', 'tbname=a,"b, v=9007199254740993, x=null'],
  ['{"a":"cut sh', '{"a":"cut sh'],
  ['81.5', '81.5'],
] as const)('%s is shown as %j', ([json, text]) => {
  expect(membersText(json)).toBe(text);
});
