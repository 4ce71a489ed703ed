import { stepsOf } from '../../model/plan.ts';
import type { Table } from '../../model/table.ts';
import { durationText } from '../../model/format.ts';

/** Whether a result is the output of `explain`. */
export function isPlan({ columns }: Table): boolean {
  return columns.length === 1 && columns[0]!.name === 'plan';
}

/** Shows a plan as a tree, with a bar for each step's elapsed time. */
export function PlanView({ table }: { readonly table: Table }) {
  const steps = stepsOf(
    Array.from({ length: table.rows }, (_, row) => table.columns[0]!.textAt(row)),
  );
  const longest = Math.max(1, ...steps.map(({ ms = 0 }) => ms));
  return (
    <ol class="plan">
      {steps.map(({ depth, text, stats, ms }, i) => (
        <li key={i} style={{ marginLeft: `${depth * 22}px` }}>
          <span>{text}</span>
          {stats !== '' && <small>{stats}</small>}
          {ms !== undefined && (
            <span class="took" style={{ '--share': `${(ms / longest) * 100}%` }}>
              {durationText(ms)}
            </span>
          )}
        </li>
      ))}
    </ol>
  );
}
