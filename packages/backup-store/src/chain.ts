/**
 * The completeness check of a backup and the archived WAL after it. It needs only listings and a few
 * indexes, because keys name their content. `verify backup` also reads every object.
 */
import { errorMessageOf } from '@tdnode/common';
import type { ArchiveReach, DatabaseBackup, ObjectRef, WalIndex } from './manifest.ts';
import { isDamage, type StoredObject } from './object-store.ts';
import type { Repository } from './repository.ts';

/** The mnode's vgroup, which also stands for what all vgroups need. */
const CATALOG = 1;
const STEP_KEY = /\/(\d{12})-(\d+)(?:-(\d+)-(\d+)\.wal|\.json)$/;

/** Something that a restore of a vgroup, or with vgId 1 any restore, would lack. */
export interface Gap {
  readonly vgId: number;
  /** The last time that it does not affect; -Infinity if it is in the backup itself. */
  readonly after: number;
  readonly message: string;
}

/** What the target has of one backup. */
export interface Chain {
  /** The keys of the archive's indexes, in order. */
  readonly indexKeys: readonly string[];
  /** The last time that the backup and its archive reach in all vgroups, apart from gaps. */
  readonly end: number;
  /** Undefined if there is none, or it is damaged. */
  readonly lastIndex: WalIndex | undefined;
  /** Earliest first. */
  readonly gaps: readonly Gap[];
}

/** How far an archive reaches with this step. */
export function reachOf({ reach, through }: WalIndex): ArchiveReach {
  return reach ?? { time: through, behind: {} };
}

/** The objects of one step of an archive. */
interface Step {
  readonly indexKeys: string[];
  readonly chunks: { key: string; vgId: number; from: number; to: number }[];
}

/** Checks chains. It lists each part of the target once, so it serves one statement. */
export class ChainChecker {
  readonly #repository: Repository;
  readonly #listings = new Map<string, Promise<StoredObject[]>>();
  readonly #damaged: ReadonlySet<string>;

  /** `damaged` has the keys of objects that are known to be unusable. */
  constructor(repository: Repository, damaged: ReadonlySet<string> = new Set()) {
    this.#repository = repository;
    this.#damaged = damaged;
  }

  async check(backup: DatabaseBackup): Promise<Chain> {
    const repository = this.#repository;
    const { db, clusterId, wal, takenAt } = backup;
    const damaged = this.#damaged;
    const gaps = missingFiles(
      backup,
      await this.#list(repository.filesPrefix(db, clusterId)),
      damaged,
    );
    if (wal === undefined) return { indexKeys: [], end: takenAt, lastIndex: undefined, gaps };
    const objects = await this.#list(`${repository.walPrefix(db)}${wal.archive}/`);
    const archive = new ArchiveCheck(repository, backup, stepsOf(objects, wal.seq));
    const chain = await archive.run(damaged);
    return { ...chain, gaps: [...gaps, ...chain.gaps] };
  }

  #list(prefix: string): Promise<StoredObject[]> {
    const { store, signal } = this.#repository;
    return this.#listings.getOrInsertComputed(prefix, () => store.list(prefix, signal));
  }
}

function missingFiles(
  { catalog, vgroups }: DatabaseBackup,
  stored: readonly StoredObject[],
  damaged: ReadonlySet<string>,
): Gap[] {
  const sizes = new Map(stored.map(({ key, size }) => [key, size]));
  const faultOf = ({ key, size }: ObjectRef): string | undefined => {
    if (!sizes.has(key)) return 'is missing';
    if (sizes.get(key) !== size) return `is not ${size} bytes long`;
    return damaged.has(key) ? 'was rejected by verify backup' : undefined;
  };
  const gapsOf = (vgId: number, objects: readonly ObjectRef[]): Gap[] =>
    objects.flatMap((object) => {
      const fault = faultOf(object);
      return fault
        ? [{ vgId, after: -Infinity, message: `backup object ${object.key} ${fault}` }]
        : [];
    });
  return [
    ...gapsOf(CATALOG, [catalog]),
    ...vgroups.flatMap(({ vgId, files }) =>
      gapsOf(
        vgId,
        files.flatMap(({ objects }) => objects),
      ),
    ),
  ];
}

/** Groups an archive's objects by step, from `firstSeq` to the last one with an index. */
function stepsOf(objects: readonly StoredObject[], firstSeq: number): Map<number, Step> {
  const steps = new Map<number, Step>();
  for (const { key } of objects) {
    const [, seq, vgId, from, to] = (STEP_KEY.exec(key) ?? []).map(Number);
    if (seq === undefined || seq < firstSeq) continue;
    const step = steps.getOrInsert(seq, { indexKeys: [], chunks: [] });
    if (key.endsWith('.json')) step.indexKeys.push(key);
    else step.chunks.push({ key, vgId: vgId!, from: from!, to: to! });
  }
  for (const [seq, { indexKeys }] of steps) if (indexKeys.length === 0) steps.delete(seq);
  return steps;
}

/** Follows each vgroup's versions from its snapshot through the steps of the archive. */
class ArchiveCheck {
  readonly #repository: Repository;
  readonly #backup: DatabaseBackup;
  readonly #steps: readonly (readonly [seq: number, step: Step])[];
  /** The first gap of each vgroup, and the position in `#steps` of the first step that it affects. */
  readonly #gaps = new Map<number, { readonly at: number; readonly message: string }>();

  constructor(repository: Repository, backup: DatabaseBackup, steps: ReadonlyMap<number, Step>) {
    this.#repository = repository;
    this.#backup = backup;
    this.#steps = [...steps];
  }

  async run(damaged: ReadonlySet<string>): Promise<Chain> {
    const steps = this.#steps;
    const reached = this.#follow(damaged);
    const last = await this.#index(steps.length - 1);
    for (const [vgId, { version, isBroken }] of reached)
      if (isBroken || (last?.positions[vgId] ?? 0) > version)
        this.#add(
          vgId,
          await this.#firstStepBeyond(vgId, version),
          `the archive lacks version ${version + 1} of vgroup ${vgId}`,
        );
    const end = await this.#timeBefore(steps.length);
    const gaps: Gap[] = [];
    for (const [vgId, { at, message }] of this.#gaps)
      gaps.push({ vgId, message, after: await this.#timeBefore(at) });
    const indexKeys = steps.flatMap(([, step]) => step.indexKeys);
    return { indexKeys, end, lastIndex: last, gaps: gaps.sort((a, b) => a.after - b.after) };
  }

  /** Returns the version up to which each vgroup's records are all there. */
  #follow(damaged: ReadonlySet<string>): Map<number, { version: number; isBroken: boolean }> {
    const { db, vgroups, wal } = this.#backup;
    const reached = new Map(
      vgroups.map(({ vgId, version }) => [vgId, { version, isBroken: false }]),
    );
    for (const [at, [seq, { chunks, indexKeys }]] of this.#steps.entries()) {
      const expected = this.#repository.stepPrefix(db, wal!.archive, wal!.seq + at);
      if (seq > wal!.seq + at)
        this.#add(CATALOG, at, `backup object ${expected}-*.json is missing`);
      for (const { key, vgId } of [
        ...chunks,
        ...indexKeys.map((one) => ({ key: one, vgId: CATALOG })),
      ])
        if (damaged.has(key))
          this.#add(vgId, at, `backup object ${key} was rejected by verify backup`);
      // Of the mnode's records, the archive has only those about the database.
      const own = chunks.filter(({ vgId }) => vgId !== CATALOG).sort((a, b) => a.from - b.from);
      for (const { vgId, from, to } of own) {
        const state = reached.getOrInsert(vgId, { version: from - 1, isBroken: false });
        state.isBroken ||= from > state.version + 1;
        if (!state.isBroken) state.version = Math.max(state.version, to);
      }
    }
    return reached;
  }

  #add(vgId: number, at: number, message: string): void {
    if (at < (this.#gaps.get(vgId)?.at ?? Infinity)) this.#gaps.set(vgId, { at, message });
  }

  /** A binary search. A vgroup that an index does not list has not begun, or was removed. */
  async #firstStepBeyond(vgId: number, version: number): Promise<number> {
    const has = ([, { chunks }]: readonly [number, Step]): boolean =>
      chunks.some((chunk) => chunk.vgId === vgId && chunk.from > version + 1);
    const next = this.#steps.findIndex(has);
    let [low, high] = [0, next < 0 ? this.#steps.length - 1 : next];
    while (low < high) {
      const middle = (low + high) >>> 1;
      const index = await this.#index(middle);
      if (index !== undefined && (index.positions[vgId] ?? 0) <= version) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** The last time that needs none of the steps from this position on. */
  async #timeBefore(position: number): Promise<number> {
    for (let at = position - 1; at >= 0; at--) {
      const index = await this.#index(at);
      if (index !== undefined) return Math.max(this.#backup.takenAt, index.through - 1);
    }
    return this.#backup.takenAt;
  }

  /** Returns undefined if there is no such step, or its index is damaged, which is a gap. */
  async #index(at: number): Promise<WalIndex | undefined> {
    const key = this.#steps[at]?.[1].indexKeys.at(-1);
    try {
      return key === undefined ? undefined : await this.#repository.index(key);
    } catch (error) {
      if (!isDamage(error)) throw error;
      this.#add(CATALOG, at, errorMessageOf(error));
      return undefined;
    }
  }
}
