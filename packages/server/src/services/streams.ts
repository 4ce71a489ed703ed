/** Runs the continuous queries that the mnode leader assigns to this dnode. */
import { StreamRunner } from '@tdnode/streams';
import type { Core } from '../core.ts';

/** The session that removes a finished query from the mnode. */
const ROOT = { user: 'root', db: undefined, timezone: 'UTC', dialect: 2 } as const;

type Parts = Pick<
  Core,
  'settings' | 'clock' | 'logger' | 'dnode' | 'coordinator' | 'environment' | 'streamRuns'
>;

/** Creates the runner. Its delays are read once, while the setting `stream` pauses and resumes it at runtime. */
export function newStreams(parts: Parts): StreamRunner {
  const { settings, clock, logger, dnode, environment } = parts;
  const { config } = settings;
  return new StreamRunner({
    environment,
    writer: parts.coordinator,
    clock,
    logger,
    definitions: () => dnode.streams,
    isOn: () => settings.config.stream === 1,
    finish: async ({ id }) => {
      await dnode.mnode.execute(`kill stream ${id}`, ROOT);
    },
    delays: {
      ratio: config.streamCompDelayRatio,
      maxMs: config.maxStreamCompDelay,
      firstMs: config.maxFirstStreamCompDelay,
      retryMs: config.retryStreamCompDelay,
    },
    progress: parts.streamRuns,
  });
}
