/** The grammar of `create source`, and its printed form. */
import { errorMessageOf } from '@tdnode/common';
import { expect, test } from 'vitest';
import type { CreateSource } from '../ast/source.ts';
import { printCreateSource } from '../printer/source.ts';
import { parseStatement } from './statement.ts';

const START = 'create source s from b topic ';

function reprint(rest: string): string {
  try {
    return printCreateSource(parseStatement(START + rest, { dialect: 2 }) as CreateSource).slice(
      START.length,
    );
  } catch (error) {
    return errorMessageOf(error);
  }
}

test.each([
  "'a/{Site}/+//{rest#}' into d.m",
  "'#' into `{measurement}` format line precision ms qos 0",
  "'{a}/{b}' into m format value table 'T_{a}' columns (value as `{b}`)",
  "'a' into m tags (state, 'a.b' as c) columns (*, 'x.*' as y) time Time as iso timezone 'Asia/Tokyo'",
])('%s prints as it was written', (rest) => expect(reprint(rest)).toBe(rest));

test('clauses come in any order, and paths keep their case', () => {
  expect(reprint("'a' INTO M QOS 1 TIME t AS 'MS' COLUMNS (A.`b c`.* AS X) FORMAT JSON")).toBe(
    "'a' into m columns ('A.b c.*' as x) time t as ms",
  );
});

test.each([
  ["'' into m", 'a topic filter'],
  ["'a/b+' into m", 'topic levels that are each'],
  ["'a/x{b}' into m", 'topic levels that are each'],
  ["'#/a' into m", '# only in the last'],
  ["'{a}/{a}' into m", 'only one topic level named a'],
  ["'a' into `{m`", 'braces only around'],
  ["'a' into m time ts", 's, ms, us, ns or iso'],
  ["'a' into m time ts as iso timezone 'Mars'", 'Mars'],
  ["'a' into m qos 2", '0 or 1'],
  ["'a' into m qos 1 qos 1", 'qos only once'],
  ["'a' into m tags (*)", '* only at the end'],
  ["'a' into m columns (a, b as a)", 'not in the list yet'],
  ["'a' into m format line time t as s", 'lines have their own'],
  ["'{a}' into m format value table '{b}'", 'instead of b'],
])('%s is refused', (rest, expected) => {
  expect(() => parseStatement(START + rest, { dialect: 2 })).toThrow();
  expect(reprint(rest)).toContain(expected);
});
