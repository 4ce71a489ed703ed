/** Wires up the sources and pipes that the mnode leader assigns to this dnode. */
import {
  systemClock,
  type Logger,
  type ReloadableRemotes,
  type RemoteChange,
} from '@tdnode/common';
import type { TransferDefinition, TransferProgress } from '@tdnode/contracts';
import type { Dnode } from '@tdnode/dnode';
import { sourceRunner } from '@tdnode/mqtt';
import { runPipe } from '@tdnode/pipes';
import { parseStored } from '@tdnode/sql';
import { TransferRunner, type RunTransfer } from '@tdnode/streams';
import type { Coordinator, SelectEnvironment } from '@tdnode/coordinator';

/** The services that sources and pipes use. */
export interface TransferParts {
  readonly config: { readonly pipeCheckInterval: number };
  readonly remotes: ReloadableRemotes;
  readonly dnode: Dnode;
  readonly service: Coordinator;
  readonly environment: SelectEnvironment;
  readonly logger: Logger;
  /** Read by `show sources`, `show pipes` and `/metrics`. */
  readonly transferRuns: Map<number, TransferProgress>;
}

/** Creates the runner. A transfer starts again when its broker or target changes. */
export function newTransfers(parts: TransferParts): TransferRunner {
  let runSource: RunTransfer | undefined;
  const runner = new TransferRunner({
    clock: systemClock,
    logger: parts.logger,
    definitions: () => parts.dnode.transfers,
    progress: parts.transferRuns,
    run: {
      source: (run) => {
        // Not before a source runs, since this loads the package.
        runSource ??= sourceRunner({
          data: parts.service,
          clock: systemClock,
          brokers: () => parts.remotes.of('mqttBroker'),
        });
        return runSource(run);
      },
      pipe: (run) =>
        runPipe(run, {
          environment: parts.environment,
          data: parts.service,
          checkIntervalMs: parts.config.pipeCheckInterval * 1000,
          targets: parts.remotes.of('pipeTarget'),
        }),
    },
  });
  parts.remotes.onChange((changes) => {
    runner.restart((definition) => changes.some((change) => usesRemote(definition, change)));
  });
  return runner;
}

function usesRemote(definition: TransferDefinition, { parameter, name }: RemoteChange): boolean {
  const statement = parseStored(definition);
  if (statement.kind === 'createSource')
    return parameter === 'mqttBroker' && statement.broker === name;
  return statement.kind === 'createPipe' && parameter === 'pipeTarget' && statement.target === name;
}
