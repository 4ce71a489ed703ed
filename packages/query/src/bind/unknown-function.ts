/** Error hints for unknown function names, which are often those of other databases. */
import { findFunction } from '../functions/table.ts';
import { findWindowFunction } from '../window/functions.ts';

/** Replacements for functions of other databases. */
const REPLACEMENTS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'avg(x)': ['average', 'mean'],
    'coalesce(x, y)': ['isnull'],
    'diff(x)': ['delta', 'difference'],
    'last(x)': ['any_value', 'latest'],
    'length(x)': ['len', 'octet_length'],
    'now()': ['current_timestamp', 'getdate', 'sysdate'],
    'server_version()': ['version'],
    'stddev_samp(x)': ['stdev'],
    "string_agg(x, ',')": ['group_concat', 'listagg'],
    'substr(x, from, length)': ['mid'],
    'timediff(a, b, 1s)': ['datediff', 'timestampdiff'],
    'time_bucket(1h, ts)': ['date_bin'],
    "to_char(ts, 'yyyy-mm-dd')": ['date_format'],
    'to_timestamp(seconds)': ['from_unixtime'],
    'to_unixtimestamp(text)': ['unix_timestamp'],
  }).flatMap(([instead, names]) => names.map((name) => [name, instead])),
);

/** Explains why this name cannot be called as a scalar function. */
export function explainUnknownFunction(name: string): string {
  if (findWindowFunction(name) !== undefined)
    return `${name} is a window function: write ${name}(...) over (order by ...)`;
  if (findFunction(name) !== undefined || name === 'cols')
    return `${name} is an aggregate, which is not allowed here: use it in having or in an outer query`;
  const instead = REPLACEMENTS.get(name);
  return `there is no function ${name}${instead === undefined ? '' : `; ${instead} may do`}`;
}
