import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { jsonTagOf } from './json-tag.ts';

function canonical(text) {
  const tag = jsonTagOf(Buffer.from(text));
  return tag.reason ?? (tag.value && Buffer.from(tag.value).toString());
}

test.each([
  [
    ' { "b" : 1.50 ,\n"a":"\\u00e9\\/", "c":null, "":true } ',
    '{"":true,"a":"é/","b":1.5,"c":null}',
  ],
  ['{"k":1,"k":2}', '{"k":1}'],
  ['{"a":1e2,"b":-0,"c":9007199254740993}', '{"a":100,"b":0,"c":9007199254740993}'],
  ['{"__proto__":"}{,:\\"["}', '{"__proto__":"}{,:\\"["}'],
  ['{}', null],
  [' \t', null],
  ['null', null],
])('%s is stored as %s', (text, expected) => {
  expect(canonical(text)).toBe(expected);
});

test.each([
  ['{"a":1', 'invalid JSON'],
  [Buffer.from('{"a":"\xff"}', 'latin1'), 'invalid JSON'],
  ['[1]', 'must be an object'],
  ['"a"', 'must be an object'],
  ['{"a":1,"a":{}}', 'key "a" holds an object'],
  ['{"a":[1]}', 'key "a" holds an array'],
  ['{"a":1e999}', 'outside the range'],
  [`{"${'k'.repeat(257)}":1}`, 'longer than 256 bytes'],
  [`{"k":"${'x'.repeat(4088)}"}`, 'has 4096 bytes'],
])('invalid input %# is rejected', (text, reason) => {
  expect(canonical(text)).toContain(reason);
});

test('canonical text keeps every member and is canonical itself', async () => {
  const scalar = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => value + 0),
    fc.constantFrom(true, false, null),
  );
  await fc.assert(
    fc.property(fc.dictionary(fc.string(), scalar, { minKeys: 1 }), (object) => {
      const text = canonical(JSON.stringify(object, undefined, 2));
      expect(JSON.parse(text)).toEqual(object);
      expect(canonical(text)).toBe(text);
    }),
  );
});
