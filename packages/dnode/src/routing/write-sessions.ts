import { BoundedCache, withWriteId, type Random, type VgId } from '@tdnode/common';
import type { WriteResult } from '@tdnode/contracts';

/** A write id has 32 bits for its number. */
const NUMBER_MAX = 2 ** 32 - 1;
/** Bounds what dropped vgroups leave behind. A vgroup that is forgotten gets a new session. */
const MAX_SESSIONS = 65_536;

interface Session {
  readonly id: number;
  lastNumber: number;
  /** The numbers of the writes that are under way, in ascending order. */
  readonly pending: Set<number>;
}

/**
 * Gives each of this thread's writes of rows an id. A vnode stores the rows of an id once, so a retry
 * cannot overwrite what others have written or deleted since the first attempt.
 */
export class WriteSessions {
  readonly #random: Random;
  readonly #sessions = new BoundedCache<VgId, Session>(MAX_SESSIONS);

  constructor(random: Random) {
    this.#random = random;
  }

  /** Calls `send`, which may retry, with a copy of the payload that has an id. */
  async run(
    vgId: VgId,
    payload: Uint8Array,
    send: (identified: Uint8Array) => Promise<WriteResult>,
  ): Promise<WriteResult> {
    const session = this.#sessionOf(vgId);
    const number = ++session.lastNumber;
    session.pending.add(number);
    const oldest = session.pending.values().next().value!;
    try {
      return await send(withWriteId(payload, { session: session.id, number, oldest }));
    } finally {
      session.pending.delete(number);
    }
  }

  #sessionOf(vgId: VgId): Session {
    const known = this.#sessions.get(vgId);
    if (known !== undefined && known.lastNumber < NUMBER_MAX) return known;
    const id = Math.floor(this.#random.next() * Number.MAX_SAFE_INTEGER);
    const session = { id, lastNumber: 0, pending: new Set<number>() };
    this.#sessions.set(vgId, session);
    return session;
  }
}
