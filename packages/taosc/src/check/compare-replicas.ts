/** Collects the digests of all replicas of one vgroup at one version, and compares them. */
import { setTimeout as sleep } from 'node:timers/promises';
import { decode } from '@tdnode/codec';
import { ErrorCode, TaosError, sentenceOf, type Clock, type VgId } from '@tdnode/common';
import {
  RedirectError,
  replicaDigest,
  type DigestRequest,
  type ReplicaDigest,
  type VgroupMeta,
  type VnodeService,
} from '@tdnode/contracts';
import type { StopSignal } from '../stop-signal.ts';

/**
 * A replica that restarts, rolls back or installs a snapshot during a round may lack its view, or have rebuilt it from files that
 * are ahead of the version. Such a round is repeated, so only a difference that persists is reported.
 */
const MAX_ROUNDS = 3;
/** How long a follower may take to apply the version. */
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
  /** Undefined if the vgroup accepted no write. */
  readonly version: number | undefined;
  readonly digest: ReplicaDigest | undefined;
  /** Empty if the status is `ok`. */
  readonly detail: string;
}

type Answer = ReplicaDigest | TaosError;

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
    const answers = await Promise.all(
      replicas.map((dnodeId) => askReplica({ vgId, dnodeId, version }, environment)),
    );
    environment.signal.throwIfAborted();
    const checks = replicas.map((dnodeId, i) => ({
      vgId,
      dnodeId,
      version,
      ...judge(answers[i]!, answers),
    }));
    const isDoubtful =
      checks.some(({ status }) => status === 'differs') || answers.some(hasLostView);
    if (!isDoubtful || round === MAX_ROUNDS) return checks;
  }
}

/** Requests one replica's digest, retrying while it has not applied the version. */
async function askReplica(
  request: DigestRequest,
  environment: CompareEnvironment,
): Promise<Answer> {
  const { clock, signal } = environment;
  const deadline = clock.monotonic() + CATCH_UP_MS;
  for (;;) {
    signal.throwIfAborted();
    const answer = await orError(readDigest(request, environment));
    if (!(answer instanceof RedirectError)) return answer;
    if (clock.monotonic() >= deadline)
      return notReady(`the replica has not reached version ${request.version}, or has no leader`);
    await sleep(POLL_MS);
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

/** A digest is `ok` if more than half of those that were obtained equal it; without such a majority all differ. */
function judge(answer: Answer, all: readonly Answer[]): Verdict {
  if (answer instanceof TaosError) return failed(answer);
  const digests = all.filter((one): one is ReplicaDigest => !(one instanceof TaosError));
  const others = digests.filter((one) => PARTS.some(([part]) => one[part] !== answer[part]));
  if (others.length * 2 < digests.length) return { status: 'ok', digest: answer, detail: '' };
  const parts = PARTS.filter(([part]) => others.some((one) => one[part] !== answer[part]));
  const detail = `${parts.map(([, name]) => name).join(', ')} differ`;
  return { status: 'differs', digest: answer, detail };
}

function failed(error: TaosError): Verdict {
  const status = error.code === ErrorCode.TDB_FILE_CORRUPTED ? 'damaged' : 'unavailable';
  return { status, digest: undefined, detail: sentenceOf(error) };
}

function hasLostView(answer: Answer): boolean {
  return answer instanceof TaosError && answer.code === ErrorCode.VND_NOT_SYNCED;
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
