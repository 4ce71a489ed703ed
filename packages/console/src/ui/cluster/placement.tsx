import { planPlacement, vgroupLimit } from 'console:placement';
import { useState } from 'preact/hooks';
import type { ClusterState } from '../../model/cluster-state.ts';
import { countText } from '../../model/format.ts';
import { useWords } from '../../words/choose.ts';
import type { Variables } from '../use-variables.ts';

const NAMES = [
  'maxVgroupsPerDb',
  'minTablesPerVnode',
  'tableIncStepPerVnode',
  'maxTablesPerVnode',
] as const;
type Parameters = Readonly<Record<(typeof NAMES)[number], number>>;

/** Returns the tables per vgroup for a new database with `count` tables. */
function spread(count: number, parameters: Parameters, cores: number): number[] {
  const empty = { tables: [], room: 0, current: 0 };
  const plan = planPlacement(empty, count, parameters, vgroupLimit(parameters, cores));
  const tables = Array.from({ length: plan.newVgroups }, () => 0);
  for (const run of plan.runs) tables[run.vgroup]! += run.count;
  return tables;
}

/**
 * Explains where new tables are placed, and previews another `minTablesPerVnode` with the mnode's
 * own planner.
 */
export function Placement({
  state,
  variables,
}: {
  readonly state: ClusterState;
  readonly variables: Variables;
}) {
  const words = useWords().placement;
  const [tables, setTables] = useState(1200);
  const [minTables, setMinTables] = useState(300);
  // A small restfulRowLimit truncates the list, and the planner does not end without its parameters.
  if (variables === undefined || !NAMES.every((name) => variables.has(name))) return null;
  const now = Object.fromEntries(
    NAMES.map((name) => [name, Number(variables.get(name))]),
  ) as Parameters;
  const cores = Object.values(state.dnodes).reduce((sum, dnode) => sum + dnode.cores, 0);
  return (
    <details class="placement">
      <summary>{words.title}</summary>
      <p>{words.rule(now.minTablesPerVnode, vgroupLimit(now, cores), now.tableIncStepPerVnode)}</p>
      <div class="what-if">
        <label>
          {words.tables}
          <Amount value={tables} onValue={setTables} />
        </label>
        <label>
          minTablesPerVnode
          <Amount value={minTables} onValue={setMinTables} />
        </label>
      </div>
      <Spread title={words.today(now.minTablesPerVnode)} tables={spread(tables, now, cores)} />
      <Spread
        title={words.other(minTables)}
        tables={spread(
          tables,
          { ...now, minTablesPerVnode: minTables, tableIncStepPerVnode: minTables },
          cores,
        )}
      />
      <p class="hint">{words.how(minTables)}</p>
    </details>
  );
}

const MAX_AMOUNT = 1_000_000;

function Amount({
  value,
  onValue,
}: {
  readonly value: number;
  readonly onValue: (n: number) => void;
}) {
  return (
    <input
      type="number"
      min={1}
      max={MAX_AMOUNT}
      value={value}
      onInput={({ currentTarget }) => {
        const next = Math.floor(currentTarget.valueAsNumber);
        if (next >= 1 && next <= MAX_AMOUNT) onValue(next);
      }}
    />
  );
}

function Spread({ title, tables }: { readonly title: string; readonly tables: readonly number[] }) {
  return (
    <figure class="spread">
      <figcaption>{title}</figcaption>
      <ol>
        {tables.map((count, i) => (
          <li key={i} style={{ flexGrow: count }} title={countText(count)}>
            {countText(count)}
          </li>
        ))}
      </ol>
    </figure>
  );
}
