import { engineServicesOf, startPurgingDropped } from './engine-services.ts';
import type { EngineServices } from './engine.ts';
import { Engine } from './engine.ts';
import { EngineClient } from './engine-client.ts';
import type { EnginePort } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';
import { startEngines, type EngineHost, type EnginesOptions } from './start-engines.ts';

/** Dependencies of a local engine: `EngineServices` without the thread-specific ones. */
export type LocalEngineServices = Omit<EngineServices, 'post' | 'index' | 'count'>;

/**
 * Starts one engine for all vnodes in the caller's thread and returns its client. For unit tests
 * and tools: it uses the same messages, without threads or copies.
 */
export function startLocalEngine(services: LocalEngineServices): Promise<EngineClient> {
  const { clock, scheduler, logger } = services;
  return EngineClient.start([() => localPort({ ...services, index: 0, count: 1 })], {
    clock,
    scheduler,
    logger,
  });
}

/** Starts a dnode's engines in the caller's thread, with the services that their threads would have. */
export function startLocalEngines(
  options: EnginesOptions,
  host: EngineHost & Pick<EngineServices, 'segmentBytes'>,
): Promise<EngineClient> {
  const { segmentBytes } = host;
  return startEngines(options, host, (data, ended) => {
    const services = engineServicesOf(data, host, options.logger);
    const port = localPort({ ...services, ...(segmentBytes !== undefined && { segmentBytes }) });
    host.scheduler.soon(() => startPurgingDropped(data, services));
    return { ...port, terminate: async () => ended() };
  });
}

function localPort(services: Omit<EngineServices, 'post'>): EnginePort {
  let receive: (message: FromEngine) => void = () => {};
  let inbox: ToEngine[] = [];
  let outbox: FromEngine[] = [];
  const deliver = (): void => {
    const messages = outbox;
    outbox = [];
    for (const message of messages) receive(message);
  };
  const post = (message: FromEngine): void => {
    if (outbox.push(message) === 1) services.scheduler.soon(deliver);
  };
  const engine = new Engine({ ...services, post });
  const drain = (): void => {
    const messages = inbox;
    inbox = [];
    engine.drain(messages);
  };
  return {
    post: (message) => {
      if (inbox.push(message) === 1) services.scheduler.soon(drain);
    },
    listen: (listener) => {
      receive = listener;
      services.scheduler.soon(() => engine.start());
    },
    onExit: () => {},
    terminate: async () => {},
  };
}
