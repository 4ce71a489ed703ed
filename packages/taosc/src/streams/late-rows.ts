/** Asks the vnodes under which times rows of a continuous query's source came since they were asked last. */
import type { VgId } from '@tdnode/common';
import {
  decodeWrittenTimes,
  type Stretch,
  type TableMeta,
  type WrittenQuestion,
  type WrittenTimes,
} from '@tdnode/rpc';
import type { SelectEnvironment } from '../select.ts';

/** What came; times as stored. */
export interface LateRows {
  readonly stretches: readonly Stretch[];
  /** False: there may be more, since some vnode does not know how far this query was. */
  readonly isWhole: boolean;
  /** Older rows may be gone. */
  readonly keptFrom: number;
  /** Its windows are computed: these rows are not told of again. */
  readonly heeded: () => void;
}

/** See the head of this file. */
export class LateRowsWatch {
  readonly #reader: number;
  readonly #source: TableMeta;
  readonly #environment: SelectEnvironment;
  /** By vgroup: the version up to which rows are heeded. */
  readonly #heeded = new Map<number, number>();

  /** `reader`: number of the continuous query, by which vnodes know how far it was when another dnode asked for it. */
  constructor(reader: number, source: TableMeta, environment: SelectEnvironment) {
    this.#reader = reader;
    this.#source = source;
    this.#environment = environment;
  }

  /** `vgId` is where a single source table is now. Its vgroups before a split are asked too, for the rows that came there. */
  async ask(vgId = this.#source.vgId): Promise<LateRows> {
    const { db, kind } = this.#source;
    const database = await this.#environment.mnode.database(db);
    const all = (database?.vgroups ?? []).map((vgroup) => vgroup.vgId);
    const earlier = all.filter((id) => id !== vgId && this.#heeded.has(id));
    const vgIds = kind === 'stable' ? all : [vgId, ...earlier];
    const answers = await Promise.all(vgIds.map((id) => this.#askOne(id as VgId)));
    return {
      stretches: answers.flatMap(({ stretches }) => stretches),
      isWhole: answers.every((answer) => answer.isWhole),
      // A stable without tables is in no vgroup.
      keptFrom: Math.max(0, ...answers.map(({ keptFrom }) => keptFrom)),
      heeded: () => vgIds.forEach((id, i) => this.#heeded.set(id, answers[i]!.version)),
    };
  }

  async #askOne(vgId: VgId): Promise<WrittenTimes> {
    const { schemaUid } = this.#source;
    const after = this.#heeded.get(vgId) ?? -1;
    const question: WrittenQuestion = { kind: 'written', schemaUid, reader: this.#reader, after };
    let answer: WrittenTimes = {
      version: after,
      keptFrom: -Infinity,
      stretches: [],
      isWhole: false,
    };
    for await (const bytes of this.#environment.vnodes.query(vgId, question))
      answer = decodeWrittenTimes(bytes);
    return answer;
  }
}
