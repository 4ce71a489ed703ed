/**
 * Random selects that PostgreSQL understands, over one small table. `{name}` in a form stands for
 * any form of that name. Fractions are multiples of 1/8 wherever they are rounded, compared or
 * printed, so that doubles and PostgreSQL's decimals agree.
 */
import { seededRandom } from '@tdnode/common';

/** Creates the table `m`, a supertable in TDnode, and sets a zone whose clocks change among its rows. */
export function setupOf(server: 'tdnode' | 'postgres'): string[] {
  const columns = 'ts timestamptz, n int, b bigint, v float8, s varchar(24), ok bool';
  const tags = server === 'tdnode' ? ') tags (g int, site nchar(12)' : ', g int, site varchar(12)';
  return [
    "set time zone 'Europe/Berlin'",
    `create table m (${columns}${tags})`,
    `insert into m values
      ('2021-01-03 00:00:00+01', 7, 3000000000, 2.5, 'pump-12', true, 1, 'Nord'),
      ('2023-12-31 23:59:59.5+01', -3, -17, -0.5, '  Test rig ', false, 1, 'Nord'),
      ('2024-02-29 12:00:00+01', 0, 40, null, '', null, 2, '电表 b'),
      ('2024-03-30 02:30:00+01', null, 5, 1234.125, 'a_b%c.00', true, 2, '电表 b'),
      ('2024-03-31 03:15:07.25+02', 12, null, 3.5, null, false, 3, null),
      ('2024-10-27 02:30:00+02', 7, 1, 0, '中a,b,,😀', true, 1, 'Nord')`,
  ];
}

const forms = (list: string): string[] => list.split(';').map((form) => form.trim());

/** Forms without parts, which end the recursion. */
const LEAVES: Readonly<Record<string, readonly string[]>> = {
  int: forms('n; n; n; g; g; 1; 2; 3; 10; (-2); null::int'),
  small: forms('0; 1; 2; 3; 5; (-1); (-2); g; n'),
  count: forms('1; 2; 3'),
  bigint: forms('b; b; 5000000000'),
  float: forms('v; v; v; 1.5::float8; (-2.5)::float8'),
  decimal: forms('0.5; 2.5; (-1.5); 12.125; v::numeric; n::numeric'),
  text: forms("s; s; s; site; site; 'a'; 'Test'; ''; 'b,'; ' 0.'; '表'; null::text"),
  bool: forms('ok; ok; true; false; null::bool'),
  instant: forms("ts; ts; ts; timestamptz '2024-03-31 00:00'; timestamptz '2024-01-31 10:00Z'"),
  local: forms("ts::timestamp; timestamp '2024-03-31 02:30'"),
  date: forms("ts::date; ts::date; date '2024-02-29'; date '2023-12-31'"),
  interval:
    forms(`interval '1 day'; interval '90 minutes'; interval '1 month'; interval '-36 hours';
    interval '1 year 2 days 00:00:01.5'`),
  zone: forms("'UTC'; 'Asia/Kathmandu'; 'America/New_York'"),
  unit: forms("'minute'; 'hour'; 'day'; 'week'; 'month'; 'quarter'; 'year'"),
  dateField: forms('year; month; day; dow; isodow; doy; week; quarter; isoyear; epoch'),
  timeField: forms('hour; minute; second; milliseconds; epoch'),
  like: forms(String.raw`'%t%'; '%T%'; 'p___-%'; '%\_%'; '_表%'; ''; '%'; 'nord'`),
  regex: forms(
    String.raw`'[a-z]+'; '\d'; '^.'; '(.)(b|r)'; '\s*'; 't|te|test'; '[[:upper:]]'; '.$'`,
  ),
  replacement: forms(String.raw`''; '-'; '<\&>'; '\2\1'`),
  flags: forms("'g'; 'i'; 'gi'"),
  timeFormat:
    forms(`'YYYY-MM-DD HH24:MI:SS.MS'; 'IYYY-IW-ID'; 'FMDay, FMDDth Mon YY'; 'HH12 am "Q"Q';
    'Month W WW DDD D'; 'J SSSS CC RM'; 'TZH:TZM OF'`),
  numberFormat: forms(
    `'FM990.00'; '9999.9'; '0000'; '9,999D99'; 'S999'; 'FM9999.999'; '999MI'; '99PR'`,
  ),
  compare: forms('=; <>; <; <=; >; >='),
  direction: forms('asc; desc; asc nulls first; desc nulls last'),
  fraction: forms('0; 0.25; 0.5; 0.9; 1'),
  frame: forms(`; rows 1 preceding; rows between 1 preceding and 1 following;
    rows between current row and unbounded following`),
  join: forms('join; left join; full join'),
  setOperator: forms('union; union all; except; intersect; except all'),
  statistic: forms('sum; avg; min; max'),
  dispersion: forms('stddev; variance; stddev_pop; var_samp'),
  regression: forms(`corr; covar_pop; covar_samp; regr_slope; regr_intercept; regr_r2; regr_count;
    regr_avgx; regr_avgy; regr_sxx; regr_syy; regr_sxy`),
};

/** The forms that every type has. */
function choices(type: string): string {
  return `coalesce({T}, {T}); nullif({T}, {T}); greatest({T}, {T}); least({T}, {T}, {T});
    case when {bool} then {T} else {T} end`.replaceAll('T', type);
}

const BRANCHES: Readonly<Record<string, readonly string[]>> = {
  int: forms(`${choices('int')}; ({int} + {int}); ({int} - {int}); ({int} * {int}); ({int} / {count});
    ({int} / {int}); ({int} % {count}); mod({int}, {count}); abs({int}); ({int} & {int}); gcd({int}, {int});
    ({float})::int; ({decimal})::int; ({bool})::int; length({text}); octet_length({text}); ascii({text});
    strpos({text}, {text}); position({text} in {text}); ({date} - {date}); num_nulls({int}, {text});
    width_bucket({float}, 0, 8, {count}); regexp_count({text}, {regex}); coalesce({int}, '9');
    ({int})::text::int; (({small})::smallint * g)`),
  bigint: forms(`${choices('bigint')}; ({bigint} + {int}); ({bigint} / {count}); ({bigint} % 7);
    abs({bigint}); extract(epoch from {instant})::bigint`),
  float: forms(`${choices('float')}; ({float} + {int}); ({float} * {count}); ({float} - {decimal});
    round({float}); trunc({float}); ceil({float}); floor({float}); abs({float}); sign({float});
    (round({int}) / 2); (floor({int}) / 4); (sign({int}) / 2); power({small}, 2); date_part('hour', {instant})`),
  decimal:
    forms(`${choices('decimal')}; ({decimal} + {int}); ({decimal} * {count}); round({decimal});
    trunc({decimal}); ceil({decimal}); mod({decimal}, {count}); div({decimal}, {count}); (round({int}, -1) / 4);
    extract({dateField} from {date}); extract({dateField} from {instant}); extract({timeField} from {local});
    extract({timeField} from {interval}); extract(day from {interval})`),
  inexact:
    forms(`sqrt({number}); sqrt(abs({number})); ln(abs({number}) + 1); log({number}); cbrt({number});
    log(2, abs({decimal}) + 1); exp({small}); power({float}, {small}); ({float} / {number}); atan({number});
    ({decimal} / {count}); round({decimal}, {small}); trunc({decimal}, {small}); tanh({number}); ({int} ^ 2)`),
  text: forms(`${choices('text')}; ({text} || {text}); (s || {int}); ({printed})::text; lower({text});
    upper({text}); concat({text}, {printed}); concat_ws({text}, {printed}, {text}); left({text}, {small});
    right({text}, {small}); substr({text}, {small}); substring({text} from {small} for {small});
    substring({text} from {regex}); trim({text}); ltrim({text}, {text}); rtrim({text}, {text});
    trim(both {text} from {text}); lpad({text}, {small}); rpad({text}, 9, {text}); reverse({text});
    replace({text}, {text}, 'xy'); translate({text}, {text}, {text}); repeat({text}, {count}); md5({text});
    split_part({text}, {text}, {small}); overlay({text} placing {text} from {count}); to_hex({int});
    regexp_replace({text}, {regex}, {replacement}); regexp_replace({text}, {regex}, {replacement}, {flags});
    to_char({time}, {timeFormat}); to_char({number}, {numberFormat}); format('%s: %L', {printed}, {text});
    ({text})::varchar(3)`),
  bool: forms(`({bool} and {bool}); ({bool} or {bool}); (not {bool}); ({bool} is not true); ({value} is null);
    ({number} {compare} {number}); ({text} {compare} {text}); ({time} {compare} {time}); ({int} {compare} '7');
    ({interval} {compare} {interval}); ({time} {compare} '2024-03-30'); ({int} between {int} and {number});
    ({int} in ({int}, {int})); ({text} not in ({text}, {text})); ({int} is distinct from {int});
    ({text} like {like}); ({text} ilike {like}); ({text} ~ {regex}); starts_with({text}, {text});
    (({int}, {text}) {compare} ({int}, {text})); ((n, g) in ((7, 1), ({int}, {int})))`),
  instant: forms(`${choices('instant')}; ({instant} + {interval}); ({instant} - {interval});
    date_trunc({unit}, {instant}); ({local} at time zone {zone}); ({date})::timestamptz;
    date_bin('15 minutes', {instant}, '2001-01-01 00:05')`),
  local: forms(`({instant} at time zone {zone}); ({local} + {interval}); ({date} + {interval});
    date_trunc({unit}, {local})`),
  date: forms(
    `${choices('date')}; ({date} + {small}); ({date} - {small}); ({time})::date; ({date})::text::date`,
  ),
  interval: forms(`({instant} - {instant}); ({local} - {local}); ({interval} + {interval});
    ({interval} * {small}); (- {interval}); age({local}, {local}); ({interval} / {count});
    justify_hours({interval}); ({interval})::text::interval`),
};

/** Forms that do not count as a level of nesting. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  number: forms('{int}; {bigint}; {float}; {decimal}'),
  time: forms('{instant}; {local}; {date}'),
  printed: forms('{int}; {bigint}; {bool}; {time}; {interval}; v; ({instant})::time'),
  value: forms('{number}; {number}; ({text})::text; ({text})::text; {bool}; {time}; {interval}'),
  key: forms('{int}; ({text})::text; {date}; {float}'),
  aggregate:
    forms(`count(*); count({value}); {statistic}({number}); {dispersion}({int}); max({key});
    min({time}); sum({interval}); max({interval}); bool_and({bool}); every({bool}); bit_or({int});
    {regression}({float}, {int}); {statistic}({number}) filter (where {bool})`),
  groupValue:
    forms(`{aggregate}; {aggregate}; {aggregate}; count(distinct {key}); sum({number}) / 4;
    string_agg({text}, '/' order by n {direction}, ts); mode() within group (order by {key});
    percentile_cont({fraction}) within group (order by {number} {direction});
    percentile_disc({fraction}) within group (order by {key} {direction})`),
  windowCall:
    forms(`{aggregate}; {aggregate}; row_number(); ntile({count}); lag({value}); first_value({value});
    lead({int}, {count}, {int}); last_value({key}); nth_value({key}, {count})`),
  select: forms(`select {value} from m order by ts; select {text} from m order by ts;
    select {number} from m order by ts; select {inexact} from m order by ts;
    select b from m where {bool} order by ts; select {value} as x from m order by x {direction}, ts limit 4;
    select distinct {key} from m order by 1 {direction}; select {groupValue} from m where {bool};
    select {key}, {groupValue} from m group by 1 order by 1;
    select {windowCall} over (order by n {direction}, ts {frame}) from m order by ts;
    select rank() over (partition by {bool} order by {key} {direction}) from m order by ts;
    select {int} from m {setOperator} select {number} from m order by 1;
    select x, y from (select {int} as x from m) p {join} (select {int} as y from m) q on x = y order by 1, 2;
    select x - 1, x::text from (select max({date}) as x from m group by g) p order by 1;
    select b from m where {time} {compare} {time} or {number} {compare} {number} order by ts;
    select b from m where ts {compare} {time} and ts::date {compare} {time} order by ts;
    select (select {aggregate} from m where g = p.g) from m p order by p.ts;
    select g from m group by g having {statistic}({int}) {compare} 2.5 order by g;
    select {time} {compare} all (select {time} from m where {bool}) from m order by ts;
    select distinct on (g) b from m order by g, ({value}) is null, v {direction}, ts;
    select {int} in (select {int} from m where {bool}) from m order by ts;
    select (n, g) in (select {int}, g from m where {bool}) from m order by ts;
    select i, {int} from m join generate_series(-3, 12, {count}) i on i = n order by ts`),
};

const MAX_DEPTH = 3;
const LEAF_SHARE = 0.25;

/** The select of a seed. */
export function generatedSelect(seed: number): string {
  const random = seededRandom(seed);
  const below = (n: number): number => Math.floor(random.next() * n);
  const expandOne = (list: readonly string[], depth: number): string =>
    list[below(list.length)]!.replaceAll(/\{(\w+)\}/gu, (_, name: string) => expand(name, depth));
  const expand = (name: string, depth: number): string => {
    if (name in GROUPS) return expandOne(GROUPS[name]!, depth);
    const isLeaf = !(name in BRANCHES) || depth <= 0 || random.next() < LEAF_SHARE;
    return expandOne((isLeaf ? LEAVES[name] : undefined) ?? BRANCHES[name]!, depth - 1);
  };
  return expand('select', 1 + below(MAX_DEPTH));
}
