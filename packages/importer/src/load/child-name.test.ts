import { quoteEscaped } from '@tdnode/sql';
import { expect, test } from 'vitest';
import { childTableName } from './child-name.ts';

test.each([
  ['Pump 1', 't_7_pump_1_b6b2d3da1b11814f'],
  ['', 't_7_5bdfe6de20a81220'],
  ["it's", 't_7_it_s_cfb541149f08747d'],
  ["'", 't_7_153e5f3e9f8dd867'],
  ["''a'", 't_7_a_0c99bb1f0b62a8de'],
  ['c:\\temp\\', 't_7_c_temp_6de5bdb146d0e759'],
  ["\\'", 't_7_7c4de8aa3435bec7'],
])('the tag %j gives the name that release 0.5.0 gave', (site, name) => {
  expect(
    childTableName('t', [
      ['site', quoteEscaped(site)],
      ['id', '7'],
    ]),
  ).toBe(name);
});
