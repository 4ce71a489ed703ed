import { expect, test } from 'vitest';
import { parseRestJson } from './rest-json.ts';

const parse = (text: string) => parseRestJson(Buffer.from(text, 'latin1'));

test('numbers keep their digits', () => {
  expect(parse('{"data": [[18446744073709551614,-1.797693135e+308,null,true], []]}\n')).toEqual(
    new Map([['data', [['18446744073709551614', '-1.797693135e+308', null, true], []]]]),
  );
});

test.each([
  ['"a\tb\n\xff"', 'a\tb\n\xff'],
  [String.raw`"\"\\n\\"`, '"\\n\\'],
  [String.raw`"\t\/\u00e9\ud83d\ude80"`, '\t/\xc3\xa9\xf0\x9f\x9a\x80'],
  ['""', ''],
])('the string %j keeps its bytes', (json, bytes) => {
  expect(parse(json)).toEqual(Buffer.from(bytes, 'latin1'));
});

test.each(['', '[1,]', '[1', '{"a":"b', '"a\\', '<html>', '[1] x', '['.repeat(10_000)])(
  'malformed JSON is refused (%#)',
  (json) => expect(() => parse(json)).toThrow(SyntaxError),
);
