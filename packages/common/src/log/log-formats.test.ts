import { expect, test } from 'vitest';
import { timeZone } from '../time/zone.ts';
import { textFormat } from './log-formats.ts';

test('a text line has no control characters but tabs', () => {
  const record = { level: 'info', time: 't', pid: 1, module: 'SYN', thread: 'main' } as const;
  const line = textFormat(timeZone('UTC')).line({ ...record, message: 'a\0\u001B\tü\nb' }, '');
  expect(line).toBe('t 00000001 SYN a\\u0000\\u001b\tü b\n');
});
