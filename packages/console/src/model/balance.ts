/** The rows of `explain balance` for one database. Pure. */
import type { Row } from './table.ts';

/** The load of a vgroup or a dnode. */
export interface Load {
  readonly id: number;
  readonly dnodes: string;
  readonly tables: number;
  readonly bytes: number;
  readonly rowsPerSecond: number;
  /** A vgroup's load divided by the mean, or a dnode's by its fair share. */
  readonly skew: number;
}

/** A step of the plan. `other` holds a text that this version does not know. */
export type Step = { readonly vgId: number } & (
  | { readonly kind: 'split'; readonly parts: number; readonly dnodes: string }
  | { readonly kind: 'move'; readonly from: string; readonly to: string }
  | { readonly kind: 'other'; readonly text: string }
);

/** The skew of a database and the plan that would reduce it. */
export interface Balance {
  readonly vgroups: readonly Load[];
  readonly dnodes: readonly Load[];
  readonly steps: readonly Step[];
}

function loadOf(row: Row): Load {
  return {
    id: Number(row['id']),
    dnodes: String(row['dnodes']).replaceAll(',', ', '),
    tables: Number(row['tables']),
    bytes: Number(row['bytes']),
    rowsPerSecond: Number(row['rows_per_second']),
    skew: Number(row['skew']),
  };
}

function stepOf(vgId: number, text: string): Step {
  const split = /^split into (\d+), new on (.+)$/u.exec(text);
  if (split !== null) return { vgId, kind: 'split', parts: Number(split[1]), dnodes: split[2]! };
  const move = /^move from dnode (\d+) to (\d+)$/u.exec(text);
  if (move !== null) return { vgId, kind: 'move', from: move[1]!, to: move[2]! };
  return { vgId, kind: 'other', text };
}

/** Separates vgroups, dnodes and steps. */
export function balanceOf(rows: readonly Row[]): Balance {
  const loads = (kind: string): Load[] => rows.filter((row) => row['kind'] === kind).map(loadOf);
  const steps = rows.flatMap((row) =>
    String(row['plan'] ?? '')
      .split('; ')
      .filter((text) => text !== '')
      .map((text) => stepOf(Number(row['id']), text)),
  );
  return { vgroups: loads('vgroup'), dnodes: loads('dnode'), steps };
}
