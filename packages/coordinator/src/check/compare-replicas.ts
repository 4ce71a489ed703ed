/**
 * Compares the replicas of one vgroup. A `digest` write makes each replica keep a read view, its
 * data as of that write's version. Each replica then hashes its view, and the hashes (digests) are
 * compared.
 */
import { decode } from '@tdnode/codec';
import {
  ErrorCode,
  TaosError,
  errorMessageOf,
  type Clock,
  type StopSignal,
  type VgId,
} from '@tdnode/common';
import {
  RedirectError,
  replicaDigest,
  type DigestRequest,
  type ReplicaDigest,
  type VgroupMeta,
  type VnodeService,
} from '@tdnode/contracts';

/**
 * A round is one `digest` write and comparison. A replica that restarts, rolls back or installs a
 * snapshot during a round may lack its read view, or have rebuilt it from files that are ahead of
 * the version. A round that finds a difference or a missing view is therefore repeated, and only
 * the last one is reported.
 */
const MAX_ROUNDS = 3;
/** How long a follower may take to apply the `digest` write. */
const CATCH_UP_MS = 10_000;
const POLL_MS = 100;
/** A scan reports progress every second; after this much silence its replica counts as unavailable. */
const SILENCE_MS = 30_000;

/** The dependencies of a comparison. */
export interface CompareEnvironment {
  readonly vnodes: Pick<VnodeService, 'write' | 'digest' | 'flush'>;
  readonly clock: Clock;
  readonly signal: StopSignal;
}

/** The verdict on one replica. */
export interface ReplicaCheck {
  readonly vgId: VgId;
  readonly dnodeId: number;
  readonly status: 'ok' | 'differs' | 'damaged' | 'unavailable';
  /** The version at which the replicas were compared. Undefined if the `digest` write failed. */
  readonly version: number | undefined;
  readonly digest: ReplicaDigest | undefined;
  /** Empty if the status is `ok`. */
  readonly detail: string;
}

type DigestResult = ReplicaDigest | TaosError;

const PARTS = [
  ['schemaHash', 'schemas'],
  ['tableHash', 'tables or tags'],
  ['rowHash', 'rows'],
] as const;

/** One verdict per replica, in the order of `replicas`. */
export async function compareReplicas(
  { vgId, replicas }: VgroupMeta,
  environment: CompareEnvironment,
): Promise<ReplicaCheck[]> {
  for (let round = 1; ; round++) {
    const written = await orError(environment.vnodes.write(vgId, 'digest', new Uint8Array(0)));
    if (written instanceof TaosError)
      return replicas.map((dnodeId) => ({ vgId, dnodeId, version: undefined, ...failed(written) }));
    const { version } = written;
    const results = await Promise.all(
      replicas.map((dnodeId) => requestDigest({ vgId, dnodeId, version }, environment)),
    );
    environment.signal.throwIfAborted();
    const checks = replicas.map((dnodeId, i) => ({
      vgId,
      dnodeId,
      version,
      ...judge(results[i]!, results),
    }));
    const isDoubtful =
      checks.some(({ status }) => status === 'differs') || results.some(hasLostView);
    if (!isDoubtful || round === MAX_ROUNDS) return checks;
  }
}

/** Requests one replica's digest, retrying while it has not applied the version. */
async function requestDigest(
  request: DigestRequest,
  environment: CompareEnvironment,
): Promise<DigestResult> {
  const { clock, signal } = environment;
  const deadline = clock.monotonic() + CATCH_UP_MS;
  for (;;) {
    signal.throwIfAborted();
    const result = await orError(readDigest(request, environment));
    if (!(result instanceof RedirectError)) return result;
    if (clock.monotonic() >= deadline)
      return notReady(`the replica has not reached version ${request.version}, or has no leader`);
    await clock.sleep(POLL_MS);
  }
}

async function readDigest(
  request: DigestRequest,
  { vnodes, signal }: CompareEnvironment,
): Promise<ReplicaDigest> {
  const stream = vnodes.digest(request);
  const cancel = (): void => stream.cancel();
  const timer = setTimeout(cancel, SILENCE_MS);
  signal.addEventListener('abort', cancel);
  try {
    for await (const batch of stream) {
      if (batch.length > 0) return decode(replicaDigest, batch);
      timer.refresh();
    }
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', cancel);
  }
  throw notReady(`the replica did not answer for ${SILENCE_MS / 1000} s`);
}

type Verdict = Pick<ReplicaCheck, 'status' | 'digest' | 'detail'>;

/**
 * Judges one replica. It is `ok` if more than half of the digests that were obtained equal its own.
 * Without such a majority, every replica with a digest `differs`.
 */
function judge(result: DigestResult, all: readonly DigestResult[]): Verdict {
  if (result instanceof TaosError) return failed(result);
  const digests = all.filter((one): one is ReplicaDigest => !(one instanceof TaosError));
  const others = digests.filter((one) => PARTS.some(([part]) => one[part] !== result[part]));
  if (others.length * 2 < digests.length) return { status: 'ok', digest: result, detail: '' };
  const parts = PARTS.filter(([part]) => others.some((one) => one[part] !== result[part]));
  const detail = `${parts.map(([, name]) => name).join(', ')} differ`;
  return { status: 'differs', digest: result, detail };
}

function failed(error: TaosError): Verdict {
  const status = error.code === ErrorCode.TDB_FILE_CORRUPTED ? 'damaged' : 'unavailable';
  return { status, digest: undefined, detail: errorMessageOf(error) };
}

function hasLostView(result: DigestResult): boolean {
  return result instanceof TaosError && result.code === ErrorCode.VND_NOT_SYNCED;
}

function notReady(detail: string): TaosError {
  return new TaosError(ErrorCode.APP_NOT_READY, undefined, { detail });
}

/** Returns a TaosError as a value, to be reported. Any other error still rejects. */
async function orError<T>(work: Promise<T>): Promise<T | TaosError> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof TaosError) return error;
    throw error;
  }
}
