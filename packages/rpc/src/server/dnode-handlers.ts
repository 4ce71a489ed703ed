/** Answers for the dnode itself: who am I, the mnode's commands, and, where an mnode is, the heartbeats of all. */
import {
  alterVnode,
  changeMembers,
  createVnode,
  dropVnode,
  imageOperation,
  reportVnode,
} from '../messages/dnode-commands.ts';
import type { CallServer } from '../messages/call-ends.ts';
import { killWork, listWork, setVariable } from '../messages/dnode-operations.ts';
import { ping, type GreetAnswer } from '../messages/ping.ts';
import { status } from '../messages/status.ts';
import type { DnodeCommands, StatusAnswer, StatusReport } from '../services/cluster-status.ts';
import type { DnodeOperations } from '../services/dnode-operations.ts';
import type { ImageRequest, ImageService } from '../services/image-service.ts';
import type { CallContext, RpcServer } from './rpc-server.ts';

/** Answers `ping` by what `whoAmI` says now; the caller may be of another cluster. */
export function registerPing(server: RpcServer, whoAmI: () => GreetAnswer): void {
  server.handle(ping, async () => whoAmI());
}

/**
 * Answers heartbeats; throws RedirectError where the mnode here is not the master, or there is none. The caller
 * may be of a foreign cluster, or have dialled a wrong name: `context.caller` says both.
 */
export function registerStatusCall(
  server: RpcServer,
  onStatus: (report: StatusReport, context: CallContext) => Promise<StatusAnswer>,
): void {
  server.handle(status, onStatus);
}

/** Carries out what the mnode's master asks of this dnode, whose id is `dnodeId()`. */
export function registerDnodeCommands(
  server: RpcServer,
  commands: DnodeCommands,
  dnodeId: () => number,
): void {
  server.handle(createVnode, ({ config, life }) => commands.createVnode(dnodeId(), config, life));
  server.handle(alterVnode, (config) => commands.alterVnode(dnodeId(), config));
  server.handle(dropVnode, ({ vgId }) => commands.dropVnode(dnodeId(), vgId));
  server.handle(changeMembers, ({ vgId, change }) =>
    commands.changeMembers(dnodeId(), vgId, change),
  );
  server.handle(reportVnode, ({ vgId }) => commands.vnodeReport(dnodeId(), vgId));
}

/** Answers what operators ask of this dnode, whose id is `dnodeId()`. */
export function registerDnodeOperations(
  server: CallServer,
  operations: DnodeOperations,
  dnodeId: () => number,
): void {
  server.handle(listWork, () => operations.work(dnodeId()));
  server.handle(killWork, (target) => operations.kill(dnodeId(), target));
  server.handle(setVariable, ({ name, value }) => operations.setVariable(dnodeId(), name, value));
}

/** Lets the mnode leader copy and seed the vnodes of this dnode, whose id is `dnodeId()`. */
export function registerImages(
  server: CallServer,
  images: ImageService,
  dnodeId: () => number,
): void {
  server.handle(imageOperation, async ({ vgId, message }) => {
    const { operation, request } = message as ImageRequest;
    return { value: await images(dnodeId(), vgId, operation, request) };
  });
}
