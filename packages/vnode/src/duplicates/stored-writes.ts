import { BoundedCache, type WriteId } from '@tdnode/common';

/** A session is one thread of a dnode, and retries for seconds, so the least recent one is long done. */
const MAX_SESSIONS = 1024;

interface Session {
  /** Its sender waits for no write with a lower number. */
  oldest: number;
  /** The versions of its later writes, by number, in the order of the WAL. */
  readonly versions: Map<number, number>;
}

/** The writes in a vnode's WAL that their senders may still retry. Every replica follows them. */
export class StoredWrites {
  /** The least recent session comes first. */
  readonly #sessions = new BoundedCache<number, Session>(MAX_SESSIONS);

  /** Whether the write is stored, or its sender has given it up. */
  hasPassed({ session, number }: WriteId): boolean {
    const known = this.#sessions.get(session);
    return known !== undefined && (number < known.oldest || known.versions.has(number));
  }

  record({ session, number, oldest }: WriteId, version: number): void {
    const known = this.#sessions.get(session) ?? { oldest, versions: new Map<number, number>() };
    this.#sessions.set(session, known);
    // The first version has the rows. A later one is the empty record of a retry.
    known.versions.getOrInsert(number, version);
    if (oldest <= known.oldest) return;
    known.oldest = oldest;
    // Numbers arrive nearly in order. One that is out of order goes with a later call.
    for (const finished of known.versions.keys()) {
      if (finished >= oldest) break;
      known.versions.delete(finished);
    }
  }

  /** Forgets the writes after a version, because they may be rolled back. Their replay restores them. */
  forgetAfter(version: number): void {
    for (const [, { versions }] of this.#sessions)
      for (const [number, storedAt] of versions) if (storedAt > version) versions.delete(number);
  }
}
