import {
  ErrorCode,
  StopController,
  TaosError,
  spillDisk,
  type FileSystem,
  type Logger,
  type ResourcePool,
  type ScratchDisk,
  type SpillFolder,
} from '@tdnode/common';
import { failureOf } from '@tdnode/contracts';
import { MergeService, MergeThreads, type MergePort, type FromMerge } from '@tdnode/coordinator';

/** Runs large plans and merges on this thread, through the messages of a merge thread. */
export function localMerges(
  pool: ResourcePool,
  spill: SpillFolder & { readonly fs: FileSystem },
  logger: Logger,
): MergeThreads {
  const disk = spillDisk(pool, spill, spill.fs);
  return new MergeThreads(logger, () => localPort(pool, disk), pool, disk);
}

function localPort(pool: ResourcePool, disk: ScratchDisk | undefined): MergePort {
  let receive: (message: FromMerge) => void = () => {};
  const inputs = new Set<number>();
  const terminated = new StopController();

  // A thread would be killed. Here the plan must end by itself, to give back its memory and files.
  const starve = (): void => {
    const failure = failureOf(terminated.reason);
    for (const target of inputs)
      service.receive({ kind: 'input', target, batches: [], isLast: true, failure });
    service.receive({ kind: 'credit', count: Infinity });
  };
  const deliver = (message: FromMerge): void => {
    if (message.kind === 'open') inputs.add(message.target);
    if (!terminated.aborted) receive(message);
    else if (message.kind === 'open') starve();
  };
  const service = new MergeService({
    post: (message) => queueMicrotask(() => deliver(structuredClone(message))),
    pool,
    signal: terminated,
    ...(disk === undefined ? {} : { newFile: (account) => disk.newFile(account) }),
  });
  return {
    post: (message) => service.receive(structuredClone(message)),
    listen: (listener) => void (receive = listener),
    onExit: () => {},
    terminate: () => {
      terminated.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
      starve();
    },
  };
}
