/**
 * The main thread passes a worker's call on to the replica that the worker has chosen, once and
 * without retries. Workers use this where they have no channel or connection of their own.
 */
import { count, struct } from '@tdnode/codec';
import {
  implement,
  isStream,
  vnodeCalls,
  vnodeWrite,
  type AnyCall,
  type CallClient,
  type CallServer,
  type ResponseStream,
  type VnodeService,
} from '@tdnode/contracts';

type Method = keyof typeof vnodeCalls;

interface Addressed {
  readonly dnodeId: number;
  readonly request: unknown;
}

/** Returns the same call, with a request that also names a dnode. */
function addressed<C extends Pick<AnyCall, 'name' | 'request'>>(call: C): C {
  const request = struct({ dnodeId: count, request: call.request });
  return { ...call, name: `relay.${call.name}`, request };
}

const CALLS = new Map(
  Object.entries<AnyCall>(vnodeCalls).map(([method, call]) => [method as Method, addressed(call)]),
);
const WRITE = {
  ...vnodeWrite,
  name: `relay.${vnodeWrite.name}`,
  request: struct({ dnodeId: count, request: vnodeWrite.request }),
};

/** Returns a client of the vnodes of one dnode, which may be this one. */
export function relayedVnodes(main: CallClient, dnodeId: () => number): VnodeService {
  return {
    ...implement(vnodeCalls, (_, method) => {
      const call = CALLS.get(method)!;
      return isStream(call)
        ? (request) => main.stream('', call, { dnodeId: dnodeId(), request })
        : async (request) => main.call('', call, { dnodeId: dnodeId(), request });
    }),
    write: (vgId, kind, payload) =>
      main.call('', WRITE, { dnodeId: dnodeId(), request: { vgId, kind, payload } }),
  };
}

/** Registers the handlers that `relayedVnodes` calls. */
export function serveRelay(server: CallServer, vnodesOn: (dnodeId: number) => VnodeService): void {
  for (const [method, call] of CALLS) {
    const pass = (received: unknown): unknown => {
      const { dnodeId, request } = received as Addressed;
      return vnodesOn(dnodeId)[method](request as never);
    };
    if (isStream(call)) server.handleStream(call, (received) => pass(received) as ResponseStream);
    else server.handle(call, pass);
  }
  server.handle(WRITE, ({ dnodeId, request: { vgId, kind, payload } }) =>
    vnodesOn(dnodeId).write(vgId, kind, payload),
  );
}
