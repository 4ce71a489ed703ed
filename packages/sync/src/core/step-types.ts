/** The input and output of `ReplicaCore.step`: the contract between the core and its driver. */
import type { Message } from '../messages/message.ts';
import type {
  Config,
  ConfigAt,
  ConfigChange,
  HardState,
  Refusal,
  ReplicaId,
  Role,
} from './types.ts';

/** An event for the core. */
export type Input =
  /**
   * A timer tick. `elapsedTicks` is the monotonic time since the last one, which is 1 for a
   * punctual timer. After a pause (a stopped process, a migrated virtual machine), the tick must be
   * stepped before any other event. `jitter`, in [0, 1), randomizes election timeouts. A
   * single-replica group needs no ticks.
   */
  | { readonly kind: 'tick'; readonly jitter: number; readonly elapsedTicks: number }
  /**
   * A message arrived. The driver keeps the payloads of its entries until `Output.append` requests
   * them.
   */
  | { readonly kind: 'message'; readonly message: Message }
  /**
   * The leader wrote entries up to `lastVersion` under `core.term`; they need not be persisted yet.
   * They are either proposals that `core.refusal()` allowed or entries from `Output.write`.
   * `configs` lists the config entries among them.
   */
  | {
      readonly kind: 'appended';
      readonly lastVersion: number;
      readonly bytes: number;
      readonly configs?: readonly ConfigAt[];
    }
  /**
   * The log is persisted up to `version`, as the database's `walLevel` and `fsync` define that.
   * `term` is that entry's term, which lets the core ignore a report about an entry that has since
   * been replaced. `synced` is the version up to which the log is also synced; by default,
   * `version`.
   */
  | {
      readonly kind: 'persisted';
      readonly version: number;
      readonly term: number;
      readonly synced?: number;
    }
  /**
   * A local caller is waiting for `version` to become final. Raises `core.wanted` on all replicas,
   * which makes them sync up to that version.
   */
  | { readonly kind: 'wantFinal'; readonly version: number }
  /** Entries that `LogView.maySend` has held back can be sent now. */
  | { readonly kind: 'loaded' }
  /** The last `Output.append` could not be written. `LogView` shows the actual log. */
  | { readonly kind: 'appendFailed' }
  /**
   * The disk has stopped or resumed taking rows. A full replica votes, but does not count as in
   * sync and is not given the leadership.
   */
  | { readonly kind: 'space'; readonly isFull: boolean }
  /**
   * The connection to `peer` broke. This hint speeds up failover and is never needed for safety.
   */
  | { readonly kind: 'peerLost'; readonly peer: ReplicaId }
  /**
   * A snapshot that `core.needsSnapshot` allowed is durably installed. The log is empty and
   * continues after `version`.
   */
  | {
      readonly kind: 'filesInstalled';
      readonly version: number;
      readonly term: number;
      readonly config: ConfigAt;
    }
  /**
   * Follower `to` confirmed a snapshot up to `version`. Undefined means that the transfer failed.
   */
  | { readonly kind: 'filesSent'; readonly to: ReplicaId; readonly version: number | undefined }
  /** Requests a membership change, which leads to `Output.write` or `Output.refused`. */
  | { readonly kind: 'change'; readonly change: ConfigChange }
  /** The database's `quorum` was altered, with immediate effect. */
  | { readonly kind: 'quorum'; readonly quorum: number | 'majority' }
  /**
   * Requests a leadership transfer to `to`. Unless `Output.refused` is set, the transfer completes,
   * or is abandoned after an election timeout. It is never abandoned once a sole voter has begun to
   * move its vote to the standby.
   */
  | { readonly kind: 'transfer'; readonly to: ReplicaId };

/** A log entry that Raft itself creates. The driver encodes it with a reserved record type. */
export type InternalEntry =
  | { readonly kind: 'noop' }
  | { readonly kind: 'config'; readonly config: Config };

/** The entries of the stepped message that must be appended: versions `from` to `to`, inclusive. */
export interface AppendRange {
  readonly from: number;
  readonly to: number;
}

/**
 * The actions that the driver must perform, in this order, before the next step:
 *
 * 1. `hardState`: write and sync it. A term or vote must be durable before it is sent.
 * 2. `truncateAfter`: truncate the log durably. If truncated entries were applied, rebuild memory
 *    from the flushed files and the log.
 * 3. `append`: write these entries of the stepped message to the log. If that fails, still send the
 *    messages, and then step `appendFailed`.
 * 4. `messages`: send them, reading an append's payloads from the log. They may be lost, duplicated
 *    or reordered.
 * 5. `write`: write these entries under `core.term`, and then pass `appended` to `step`. If the
 *    write fails, retry for as long as this replica leads in `term`; nothing of this term commits
 *    until then.
 * 6. `files`: start a snapshot transfer to each of these followers, and pass `filesSent` to `step`
 *    when it ends. Each transfer is requested once.
 * 7. Apply up to `appliable`, respond to clients up to `acknowledged`, and allow flushes up to
 *    `core.final`.
 * 8. Start a sync if the log is not synced up to `core.wanted`.
 *
 * `endsCutTail` may be saved at any point: until it is, a restart only makes the replica careful.
 *
 * `superseded` overrides all of these: the replica takes no further step.
 *
 * When proposals or the entries of 3 and 5 become durable, step `persisted`. The acknowledgements
 * that depend on them are in that step's output, so no message here waits for the log. Writes and
 * syncs of several steps may be batched, as long as 1 precedes 4 of the same output.
 */
export interface Output {
  /**
   * Why this replica's data can no longer be part of the group: another replica has performed a
   * forced takeover, or the leader's log conflicts with the flushed files here. The data must be
   * set aside and replaced.
   */
  readonly superseded?: string;
  readonly hardState?: HardState;
  readonly truncateAfter?: number;
  readonly append?: AppendRange;
  readonly messages: readonly Message[];
  readonly write?: readonly InternalEntry[];
  readonly files?: readonly ReplicaId[];
  /** Set if a `change` or `transfer` is refused. */
  readonly refused?: Refusal;
  /** The next start needs no `CoreStart.hasCutTail`. */
  readonly endsCutTail?: true;
  readonly role: Role;
  readonly term: number;
  /** On the leader, clients that wait for versions up to this one may get their response. */
  readonly acknowledged: number;
  /** Versions up to this one may be applied and read. Decreases only with `truncateAfter`. */
  readonly appliable: number;
  /**
   * The commit index. Decreases only with `truncateAfter`, after a power failure on several hosts.
   */
  readonly commit: number;
}
