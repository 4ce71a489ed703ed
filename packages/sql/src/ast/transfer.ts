/** Statements on transfers: sources, which read from MQTT, and pipes, which copy to another cluster. */
import type { TableName } from './name.ts';
import type { AlterSource, CreateSource } from './source.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** The kinds of transfers, as statements name them. */
export type TransferKind = 'source' | 'pipe';

/** `create pipe [if not exists] p from … to target[.db] [tag n 'v'] [prefix 'p'] [with deletes] [rate n]`. */
export interface CreatePipe extends Storable {
  readonly kind: 'createPipe';
  readonly ifNotExists: boolean;
  readonly name: string;
  readonly source:
    | { readonly what: 'database'; readonly db: string }
    | { readonly what: 'stable'; readonly table: TableName };
  /** The name of a `pipeTarget` in taos.cfg. */
  readonly target: string;
  /** Undefined: the name of the database that is copied. */
  readonly targetDb: string | undefined;
  /** Added to the supertables in the target. */
  readonly tag: { readonly name: string; readonly value: string } | undefined;
  /** As written; `prefixOfPipe` applies the default. */
  readonly prefix: string | undefined;
  readonly withDeletes: boolean;
  /** The limit per second. */
  readonly rateKiB: number | undefined;
}

/** `check pipe p`, or `repair pipe p [with deletes | from target]`. */
export interface CheckPipe extends Span {
  readonly kind: 'checkPipe';
  readonly name: string;
  /** Undefined for a check. `mirror` is `with deletes`, and `refill` is `from target`. */
  readonly repair: 'overwrite' | 'mirror' | 'refill' | undefined;
}

/** `{pause | resume} {source | pipe} name`. */
export interface AlterTransfer extends Span {
  readonly kind: 'alterTransfer';
  readonly what: TransferKind;
  readonly name: string;
  readonly isPaused: boolean;
}

/** `drop {source | pipe} [if exists] name`. */
export interface DropTransfer extends Span {
  readonly kind: 'dropTransfer';
  /** `keep session`, after the name of a source. */
  readonly keepsSession: boolean;
  readonly what: TransferKind;
  readonly ifExists: boolean;
  readonly name: string;
}

/** Creates a source or a pipe. */
export type CreateTransfer = CreateSource | CreatePipe;

/** Any statement on a source or a pipe, except `show`. */
export type TransferStatement =
  | CreateTransfer
  | CheckPipe
  | AlterSource
  | AlterTransfer
  | DropTransfer;

/** The text that a pipe puts before the names of its tables in the target. */
export function prefixOfPipe({ prefix, tag }: Pick<CreatePipe, 'prefix' | 'tag'>): string {
  return prefix ?? (tag === undefined ? '' : `${tag.value}_`);
}
