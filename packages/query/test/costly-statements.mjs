/**
 * Generates legal selects that are short to send and costly to run. They read `t` and the supertable
 * `st`, both with the columns `ts`, `a` (INT) and `s` (BINARY), and `st` with the tag `g`.
 */

const list = (count, item, separator = ', ') =>
  Array.from({ length: count }, (_, i) => item(i)).join(separator);

/** `random` returns numbers in [0, 1). */
export function costlyStatement(random) {
  const below = (n) => Math.floor(random() * n);
  const pick = (...choices) => choices[below(choices.length)];
  const many = () => pick(1, 8, 40, 300, 2000);
  const letters = () => 'a'.repeat(pick(3, 60, 2000));
  const wide = (i) =>
    pick(
      `repeat(concat(left(s, 1), '${i}'), ${pick(10, 3000)})`,
      `repeat(left(s, 1), ${4000 + i})`,
      `upper(repeat(left(s, 2), ${8000 - i}))`,
      `concat(s, '${i}')`,
    );
  const test = (i) =>
    pick(
      () => `${wide(i)} like '%${letters()}b'`,
      () => `s like '%${letters()}${i}_b%'`,
      () => `position('${letters()}b', ${wide(i)}) > 0`,
      () => `replace(${wide(i)}, '${letters()}b', 'c') = 'x'`,
      () => `${wide(i)} match '(a|0|1).{${pick(3, 18)}}b'`,
      () => `regexp_matches(${wide(i)}, '(a{1,${pick(3, 200)}}c){2}')`,
      () => `a + ${i} < 0`,
    )();
  const value = (i) =>
    pick(
      wide,
      (n) => `a + ${n}`,
      (n) => `length(${wide(n)})`,
    )(i);
  const tests = () => list(pick(1, 8, 40), test, ' or ');
  const table = () => pick('t', 'st');
  const source = () => pick(table(), table(), `(select ts, a, s from ${table()} limit 100000) x`);
  const doubled = (depth, step) =>
    `with c0 as (select ts, a, s from ${table()}), ${list(depth, (i) => `c${i + 1} as (${step(`c${i}`)})`)} select count(s) from c${depth}`;
  return pick(
    () => `select ${list(many(), value)} from ${source()}`,
    () => `select ${list(many(), value)} from ${source()} order by ${pick('ts', 'ts desc', 'a')}`,
    () => `select ${list(many(), (i) => `count(${value(i)})`)} from ${source()}`,
    () => `select ${pick('count(*)', 'ts, s')} from ${source()} where ${tests()}`,
    () => `select count(*) from ${source()} group by concat(${wide(0)}, cast(a as binary(12)))`,
    () =>
      `select count(*) from ${table()} x join (select ts, a as b from t) y on x.a > y.b or ${tests()}`,
    () => `select ${list(many(), (i) => `repeat('a', ${16_000 - i})`)}`,
    () =>
      `select ${list(pick(1, 40), (i) => `first_value(${wide(i)}) over (order by a)`)} from ${table()}`,
    () => doubled(pick(4, 9, 13), (c) => `select * from ${c} union all select * from ${c}`),
    () => doubled(pick(4, 9, 12), (c) => `select x.* from ${c} x join ${c} y on x.ts = y.ts`),
    () =>
      doubled(
        pick(4, 12, 40),
        (c) => `select ts, a + a as a, left(concat(s, s), 8000) as s from ${c}`,
      ),
    () => list(many(), (i) => `select ${value(i)} is null from ${table()}`, ' union all '),
  )();
}
