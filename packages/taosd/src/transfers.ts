/** Wires up the sources and pipes that the mnode leader assigns to this dnode. */
import {
  mqttBrokersOf,
  pipeTargetsOf,
  systemClock,
  type Config,
  type Logger,
  type ResourcePool,
} from '@tdnode/common';
import type { TransferProgress } from '@tdnode/contracts';
import type { Dnode } from '@tdnode/dnode';
import { sourceRunner } from '@tdnode/mqtt';
import { runPipe } from '@tdnode/pipes';
import { TransferRunner } from '@tdnode/streams';
import type { Coordinator } from '@tdnode/taosc';

/** The services that sources and pipes use. */
export interface TransferParts {
  readonly config: Config;
  readonly dnode: Dnode;
  readonly service: Coordinator;
  readonly pool: ResourcePool;
  readonly logger: Logger;
  /** Read by `show sources`, `show pipes` and `/metrics`. */
  readonly transferRuns: Map<number, TransferProgress>;
}

/** Creates the runner. */
export function newTransfers(parts: TransferParts): TransferRunner {
  return new TransferRunner({
    clock: systemClock,
    logger: parts.logger,
    definitions: () => parts.dnode.transfers,
    progress: parts.transferRuns,
    run: {
      source: sourceRunner({
        data: parts.service,
        clock: systemClock,
        brokers: mqttBrokersOf(parts.config),
      }),
      pipe: (run) =>
        runPipe(run, {
          environment: parts.service.environment,
          targets: pipeTargetsOf(parts.config),
        }),
    },
  });
}
