import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Expression } from '../ast/query.ts';
import { parseStatement } from '../parser/statement.ts';
import { printExpression } from './expression.ts';
import { printStatement } from './statement.ts';

function reprint(sql: string): string {
  const tree = parseStatement(sql, { dialect: 2 });
  if (tree.kind === 'insert') throw new Error('insert does not print');
  return printStatement(tree);
}

test.each([
  'create database if not exists d keep 10,20 precision "us"  KEEP 3',
  'create topic p partitions 4',
  'create topic if not exists `T 1` as select ts, a + 1 from d.s where t > 2',
  "create topic t as stable d.s where t like 'a%'",
  'create topic t as database d',
  'drop topic if exists force t',
  'drop topic force',
  'drop consumer group if exists force Group1 on t',
  'drop consumer group force on t',
  'drop consumer group "it\'s" on t',
  'subscribe topic t from earliest',
  'subscribe select * from d.t',
  'create stream if not exists s trigger window_close watermark 1.5s into d.r as select count(*) from m interval(1s)',
  'create stream s fill_history 1 into r (ts timestamp, n bigint) tags (g int) as select count(*) from m partition by tbname interval(1s)',
  'drop stream if exists s',
  'show consumers',
  'show subscriptions',
  'show subscriptions.tables',
  'create database d wal_retention_period 1h wal_retention_size -1',
  'alter database d blocks 8 quorum 2',
  'drop database if exists "d 1"',
  'syncdb d replica',
  'check database d',
  'check database check',
  'create stable if not exists d.s (ts timestamp, a int unsigned, b binary(8)) tags (t nchar(4))',
  'create table t (ts timestamp, desc int, "sel ect" bool)',
  "create table if not exists a using s (t1, t2) tags ('it\\'s', null) d.b using d.s tags (+1, -1.5, TRUE)",
  'create table x as select count(*) from t interval(1m) sliding(30s)',
  'create table if not exists d.x (ts timestamp, "a b" double) as select avg(a) from t interval(1m)',
  'drop stable if exists d.s',
  'create table s (ts timestamp, `a ``b` varchar(8)) tags (`select` int) keep 30',
  'alter stable `D`.`s 1` keep 3',
  'create database d keep 10, x',
  "select count(*) from t group by ''",
  `select a from t where a < ${'- '.repeat(60)}1`,
  'select `A b`, t.`c` as `D` from `T` t where `now` > now - 1.5h order by `A b`',
  'alter table t add column b binary(-1), c int',
  'alter stable s modify tag t nchar(20)',
  'alter table s change tag "from" to_',
  "alter table c set tag t = 'x''y'",
  "alter table c set tag t = 'x', u = -1",
  'alter table t drop column a',
  'show statements',
  'explain drop table d.t, if exists u',
  "restore statement client 'c' as create source s from b topic 'a' into m rows values",
  "alter source s topic 'a/{b}' format json qos 1 keep rejected 1 gb",
  "alter source s from b topic 'a' into d.m client 'c'",
  'alter source s replay rejected',
  'drop source s keep session',
  'restore statement as create topic t as database d',
  'restore statement owner `Eve` created 5 as create table r as select sum(v) from t interval(1m)',
  'restore statement owner created as create stream s into r as select sum(v) from t interval(1m)',
  "recalculate stream d.s from '2024-01-01' to now - 1d",
  'recalculate tsma hourly from 0',
  'restore statement created 0 as create alert a every 1m as no data from t for 5m',
  'describe d.t',
  "show d.tables like 'a\\_%'",
  'show vgroups t1',
  'show create stable d.s',
  'show create database d',
  'show create user u',
  "create user u pass 'a\\\\b\\'c'",
  'alter user u privilege read',
  'alter user u missing_history error',
  'grant read, write on `a b`.* to u',
  'grant write on *.* to "u 1"',
  "grant read, insert on d.`a b` with site = 'it''s' or floor in (1, 2) to u",
  'revoke insert on d.m with site is null from u',
  "create token t from user u for insert on d.m with site = 'a' ttl 9",
  'create token t from user u for read',
  "create user u pass 'p' privilege none",
  'show privileges for u',
  'show privileges for `U`',
  'revoke all on d.* from u',
  'show user privileges',
  'drop table a, if exists d.b',
  "create stable s (ts timestamp encode 'delta-i', v int compress 'xz' level 'l') tags (t timestamp) keep 3 comment 'it''s' sma(v)",
  "create table a using s tags (now() - 1d) comment 'x' comment using s tags (5 + 1s) ttl 0",
  "alter table t modify column v level 'low'",
  "alter table t comment ''",
  'alter table t ttl 0',
  'create table a using s tags (1) ttl 7',
  'alter database d expire_tables 1',
  "alter database d max_size '1536MB'",
  'show sizes',
  'show d.ttls',
  'show d.schema_locks',
  'show user usage',
  "explain drop tables from d.m where site = 'a'",
  'alter stable m schema_lock 1',
  'alter user u max_tables none',
  "create user u pass 'p' privilege none max_tables 0",
  'show d.comments',
  'show tags from t from d',
  'show table tags from t',
  'show table tags tbname, g as h from d.t',
  'select d.t.*, d.t.v from information_schema.tables',
  'create token if not exists t from user u enable 0 ttl 30 days',
  'create token t from user "u 1"',
  'alter token t ttl -1 enable 1',
  'drop token if exists t',
  'show tokens',
  'show tokens.tables',
  'show normal.tables',
  'show normal tables',
  "show child normal.tables like 'a%'",
  "create account a pass 'x' pps 10 state r",
  'alter account a conns 3',
  "create dnode 'host:6030'",
  'drop dnode 2',
  'drop vgroup 4',
  'restore vgroup 4',
  "restore users from 'x'",
  'pause alert hot',
  'resume alert hot',
  'alter dnode 1 debugflag 131',
  "alter dnode 1 balance 'vnode:2-dnode:2'",
  'alter local resetlog',
  'reset query cache',
  'kill query 1:2',
  'compact vnodes in (2)',
  'explain select 1',
  'insert into d.t select * from u',
  'insert /* c */ into `a``b` (ts, with) (select ts, v from u) union all select ts, v from w',
  "insert into 'd.t'(select * from u)",
  'flush database flush',
  'compact database compact',
  'alter table t rename column to to to',
  'alter table t rename column a to',
  'alter table d.t rename to d.`U`',
  'alter stable t rename to to',
  'alter database d rename to `E`',
  'alter stable t rename tag a `B`',
  'show cluster',
  'show cluster settings',
  'alter cluster keep = 2 weeks',
  "alter cluster 'arbitrator' ''",
  'alter cluster reset balance',
  'show cluster zones',
  'show cluster maintenance',
  'show cluster maintenance 2',
  'show cluster alive',
  'show cluster balance',
  'show cluster moves',
  'show cluster disks',
  'show cluster space',
  'show cluster risks',
  'show user databases',
  "show views.views like 'a%'",
  'create or replace view d.v (a, `B`) as select x, y from t',
  'restore statement owner ann as create view if not exists v as select 1',
  'drop view if exists d.v',
  'show create view d.v',
  'create tsma if not exists h on d.m function(avg(`V`), count(*)) interval(1h) keep 30',
  'restore statement as create recursive tsma y on h interval(1y) since 5',
  'create tsma h on m function(max(v), min(v) from 7) interval(1h) since 9 from 5',
  'alter tsma d.h keep 7',
  'alter tsma d.h add function(min(v), count(`V`))',
  'drop tsma if exists d.h',
  'undrop tsma d.h as g',
  'show d.tsmas',
  'show create tsma h',
  'create table c using s tags (1) comment using s tags (2)',
  'delete from t where a = 1 or b = 2',
  'update d.t set a = a + 1, `B` = null where a > 1 or b = 2',
  'select distinct "A", \'b"\' as "X y", t.* from t where (a = 1 or b = 2) and (c = 1) = true',
  'select * from (select a from t union all (select b from u)) x, (select 1) where x.a > 1',
  'select count(*) from t interval(1d, 1h) fill(value, -1, null) group by tbname, t.g order by 1 desc having count(*) > 1 slimit 1 soffset 2 limit 3, 4',
  'select count(*) from t session(ts, 5s)',
  'select count(*) from t state_window(s) fill(null)',
  'select _wstart, count(distinct a) from t as x partition by tbname, a + 1 interval(1m) fill(null) order by 1, abs(b) desc',
  'select case a when 1 then -b else cast(c as nchar(4)) end from t where not (a not in (1)) and s nmatch "^a\\.b$"',
])('printing is idempotent: %s', (sql) => {
  const printed = reprint(sql);
  expect(reprint(printed)).toBe(printed);
});

test('printed statements read well', () => {
  expect(
    reprint("SELECT A+1 x FROM D.T WHERE not_b<>2 AND (C LIKE '%' OR D IN (1,2)) LIMIT 1,2"),
  ).toBe(
    "select a+1 as x from d.t where not_b <> 2 and (c like '%' or d in (1, 2)) limit 2 offset 1",
  );
  expect(reprint('create table A using S tags (1,\'x\') B using S tags (2,"y")')).toBe(
    "create table a using s tags (1, 'x') b using s tags (2, 'y')",
  );
});

const span = { start: 0, end: 0 };

const leaf: fc.Arbitrary<Expression> = fc.oneof(
  fc.nat().map((n): Expression => ({ kind: 'number', form: 'integer', text: String(n), ...span })),
  fc
    .constantFrom('a', 'b', 'tbname', '_c0')
    .map((name): Expression => ({ kind: 'column', table: undefined, name, ...span })),
  fc
    .constantFrom('x', "it's", '"', 'a\\_b', '')
    .map((value): Expression => ({ kind: 'string', value, ...span })),
  fc.constant<Expression>({ kind: 'now', ...span }),
  fc.constant<Expression>({
    kind: 'unary',
    op: '-',
    operand: { kind: 'duration', amount: 10, unit: 's', ...span },
    ...span,
  }),
);

const operators = [
  '+',
  '-',
  '*',
  '/',
  '%',
  '=',
  '<>',
  '<',
  '<=',
  '>',
  '>=',
  'and',
  'or',
  'like',
  'match',
  'nmatch',
] as const;

const { tree } = fc.letrec<{ tree: Expression }>((tie) => ({
  tree: fc.oneof(
    { maxDepth: 6 },
    leaf,
    fc.record({
      kind: fc.constant('binary' as const),
      op: fc.constantFrom(...operators),
      left: tie('tree'),
      right: tie('tree'),
      start: fc.constant(0),
      end: fc.constant(0),
    }),
    fc.tuple(tie('tree'), tie('tree'), tie('tree')).map(([operand, low, high]): Expression => ({
      kind: 'between',
      operand,
      low,
      high,
      ...span,
    })),
    fc
      .tuple(tie('tree'), fc.boolean())
      .map(([operand, negated]): Expression => ({ kind: 'isNull', operand, negated, ...span })),
    fc
      .tuple(tie('tree'), fc.array(tie('tree'), { maxLength: 3 }))
      .map(([operand, items]): Expression => ({ kind: 'in', operand, items, ...span })),
    fc
      .array(tie('tree'), { maxLength: 3 })
      .map((args): Expression => ({ kind: 'call', name: 'f', args, ...span })),
    fc
      .tuple(fc.constantFrom('-' as const, 'not' as const), tie('tree'))
      .map(([op, operand]): Expression => ({ kind: 'unary', op, operand, ...span })),
    fc.tuple(tie('tree'), fc.constantFrom(undefined, 8)).map(([operand, length]): Expression => ({
      kind: 'cast',
      operand,
      type: 'varchar',
      length,
      ...span,
    })),
    fc
      .tuple(tie('tree'), tie('tree'), fc.option(tie('tree'), { nil: undefined }), fc.boolean())
      .map(([when, result, otherwise, isSimple]): Expression => ({
        kind: 'case',
        subject: isSimple ? result : undefined,
        branches: [{ when, result }],
        otherwise,
        ...span,
      })),
  ),
}));

test('any expression prints as SQL that parses to it', async () => {
  await fc.assert(
    fc.property(tree, (expression) => {
      const statement = parseStatement(`delete from t where ${printExpression(expression)}`, {
        dialect: 2,
      });
      if (statement.kind !== 'delete') throw new Error('a delete was expected');
      expect(withoutSpans(statement.where)).toEqual(withoutSpans(expression));
    }),
    { seed: 20210726, numRuns: 500 },
  );
});

/**
 * The tree as plain data without spans, and with each chain of `and` or `or` flattened, since the
 * parser rebalances it.
 */
function withoutSpans(expression: Expression): unknown {
  return JSON.parse(JSON.stringify(expression), (key, value: unknown) =>
    key === 'start' || key === 'end' ? undefined : asRun(value),
  );
}

function asRun(value: unknown): unknown {
  const { op, left, right } = (value ?? {}) as { op?: string; left?: unknown; right?: unknown };
  if (op !== 'and' && op !== 'or') return value;
  return { op, operands: [...operandsOf(op, left), ...operandsOf(op, right)] };
}

function operandsOf(op: string, value: unknown): unknown[] {
  const run = value as { op?: string; operands?: unknown[] };
  return run.op === op && run.operands !== undefined ? run.operands : [value];
}
