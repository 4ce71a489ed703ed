/** A result may repeat a name, but a Parquet file may not: `ts, ts` becomes `ts, ts_2`. */
export function distinctNames(columns: readonly { readonly name: string }[]): string[] {
  const names = new Set<string>();
  for (const column of columns) {
    let { name } = column;
    for (let i = 2; names.has(name); i++) name = `${column.name}_${i}`;
    names.add(name);
  }
  return [...names];
}
