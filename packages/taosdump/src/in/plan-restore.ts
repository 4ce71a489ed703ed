/**
 * Plans the schema changes that a restore needs, and detects anything that would lose or alter a
 * value. It changes nothing in the cluster.
 */
import type { SqlClient } from '@tdnode/client';
import {
  ROW_BYTES_MAX,
  TAG_BYTES_MAX,
  isStringType,
  rowBytes,
  type Precision,
} from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { planSchemaGrowth, printName, printTableName } from '@tdnode/sql';
import { Progress } from '../report/progress.ts';
import type { SelectedDatabase, SelectedSchema, Selection } from '../selection.ts';
import { matchSchema, type ColumnMatch, type SchemaMatch } from '../target/match-schema.ts';
import { readTarget, readTargetSchema, type TargetDatabase } from '../target/read-target.ts';
import type { SchemaScript } from '../target/schema-script.ts';
import { scanValues } from './scan-values.ts';

/** How one supertable or normal table is restored. */
export interface SchemaPlan {
  readonly schema: SelectedSchema;
  readonly match: SchemaMatch;
  /** The statements that add and widen its columns and tags. */
  readonly alterations: readonly string[];
  /** Whether some of the chosen child tables exist already. */
  readonly hasChildren: boolean;
}

/** How a selection is restored. */
export interface RestorePlan {
  readonly schemas: readonly SchemaPlan[];
  /** Databases and schemas that already exist. */
  readonly existing: ReadonlySet<SelectedDatabase | SelectedSchema>;
  /** Why it cannot be restored exactly. */
  readonly conflicts: readonly string[];
}

/** The inputs of `planRestore`. */
export interface Planning {
  readonly client: SqlClient;
  readonly selection: Selection;
  readonly script: SchemaScript;
  readonly schemaOnly: boolean;
}

interface Context extends Planning {
  readonly existing: Set<SelectedDatabase | SelectedSchema>;
  readonly conflicts: string[];
  readonly progress: Progress;
}

/** Tables that do not exist yet are expected to get the dump's schema. */
export async function planRestore(planning: Planning): Promise<RestorePlan> {
  const { client, selection, script } = planning;
  const progress = new Progress('check', selection.schemas.length, 'schemas');
  const context: Context = { ...planning, existing: new Set(), conflicts: [], progress };
  const { existing, conflicts } = context;
  const schemas: SchemaPlan[] = [];
  for (const database of selection.databases) {
    const target = await readTarget(client, database.db);
    if (target !== undefined) existing.add(database);
    const precision = target?.precision ?? script.precisionOf(database);
    if (precision === undefined) {
      conflicts.push(
        `there is no database ${printName(database.db)}, and dbs.sql does not create it`,
      );
      continue;
    }
    for (const schema of database.schemas) {
      const plan = await planSchema(context, schema, target, precision);
      if (plan !== undefined) schemas.push(plan);
      progress.addFile();
    }
  }
  progress.stop();
  return { schemas, existing, conflicts };
}

async function planSchema(
  context: Context,
  schema: SelectedSchema,
  target: TargetDatabase | undefined,
  precision: Precision,
): Promise<SchemaPlan | undefined> {
  const { client, script, selection, conflicts, progress } = context;
  const name = printTableName(schema);
  const dumped = script.definitionOf(schema);
  const found = await readTargetSchema(client, target, schema.name);
  if (found !== undefined) context.existing.add(schema);
  else if (!script.creates(schema))
    conflicts.push(`there is no table ${name}, and dbs.sql does not create it`);
  const table = found ?? dumped;
  const match = matchSchema(dumped, table);
  const obstacles = [
    ...match.conflicts.map((conflict) => `${name}: ${conflict}`),
    ...takenNames(schema, target),
  ];
  conflicts.push(...obstacles);
  if (obstacles.length > 0) return undefined;
  const scan = { dump: selection.dump, schema, precision, progress };
  const rows = await scanValues({
    ...scan,
    schema: context.schemaOnly ? { ...schema, rowFiles: [] } : schema,
    kind: 'rows',
    matches: match.columns,
    // A type that the user has chosen in dbs.sql stays.
    widensNumbers: !script.hasEditedTables && !script.hasOtherStatements,
  });
  const tags = await scanValues({
    ...scan,
    kind: 'tags',
    matches: match.tags,
    widensNumbers: false,
  });
  const grown = {
    columns: grow(table.columns, match.columns, rows.needed, ROW_BYTES_MAX),
    tags: grow(table.tags, match.tags, tags.needed, TAG_BYTES_MAX),
  };
  conflicts.push(...rows.misfits, ...tags.misfits);
  const growth = planSchemaGrowth(table, grown);
  if ('conflict' in growth) {
    conflicts.push(`${name}: ${growth.conflict}`);
    return undefined;
  }
  return {
    schema,
    match: matchSchema(dumped, { ...table, ...grown }),
    alterations: growth.actions.map((action) => `alter table ${name} ${action}`),
    hasChildren:
      dumped.kind === 'stable' &&
      [...schema.tables.values()].some((child) => target?.tables.has(child) === true),
  };
}

/** Rows find their table by name alone, so a name that now belongs to another supertable must stop the restore. */
function takenNames(schema: SelectedSchema, target: TargetDatabase | undefined): string[] {
  if (target === undefined) return [];
  const expected = schema.def.kind === 'stable' ? schema.name : undefined;
  const taken = [...schema.tables.values()].filter((name) => {
    const table = target.tables.get(name);
    if (table !== undefined) return table.supertable !== expected;
    return expected !== undefined && target.supertables.has(name);
  });
  const [name] = taken;
  if (name === undefined) return [];
  const kindOf = (supertable: string | undefined): string =>
    supertable === undefined ? 'a normal table' : `a child table of ${printName(supertable)}`;
  const table = target.tables.get(name);
  const actual = table === undefined ? 'a supertable' : kindOf(table.supertable);
  const others = taken.length > 1 ? ` (and ${taken.length - 1} more tables)` : '';
  return [
    `${printTableName({ db: schema.db, name })} is ${actual}, not ${kindOf(expected)}${others}; --rename restores into another table or database`,
  ];
}

/**
 * Returns the table's columns or tags, extended with the dump's. Strings get the dump's declared
 * width if the row size limit allows it.
 */
function grow(
  present: readonly ColumnDef[],
  matches: readonly ColumnMatch[],
  needed: readonly ColumnDef[],
  maxBytes: number,
): readonly ColumnDef[] {
  const withWidths = (isDeclared: boolean): ColumnDef[] => {
    const columns = [...present];
    matches.forEach(({ dumped, at }, i) => {
      const target = needed[i]!;
      const wanted = isDeclared && isStringType(target.type) ? dumped.bytes : 0;
      const column = { ...target, bytes: Math.max(target.bytes, wanted) };
      columns[at < 0 ? columns.length : at] = column;
    });
    return columns;
  };
  const generous = withWidths(true);
  return rowBytes(generous) <= maxBytes ? generous : withWidths(false);
}
