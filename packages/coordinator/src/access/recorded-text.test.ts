import { expect, test } from 'vitest';
import { recordedText } from './recorded-text.ts';

test.each([
  "create user ann pass 'secret'",
  "ALTER USER ann PASS 'secret'",
  "create account ann pass 'secret'",
  "craete user ann pass 'secret'",
  "create or replace user ann pass 'secret'",
  "select 1;\nalter user ann\npass 'secret'",
])('the log omits the password of %j', (text) => {
  expect(recordedText(Buffer.from(text), 1024)).not.toContain('secret');
});

test('other statements are cut to one bounded line', () => {
  expect(recordedText(Buffer.from('drop\r\ntable meters'), 13)).toBe('drop table m');
});
