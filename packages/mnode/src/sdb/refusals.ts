/** Why metadata cannot be changed or read here, as clients see it. 828 is asked again by whoever can wait. */
import { ErrorCode, TaosError } from '@tdnode/common';
import { RedirectError } from '@tdnode/contracts';
import type { Refusal, RefusalReason } from '@tdnode/sync';

const SENTENCES: Readonly<Record<RefusalReason, string>> = {
  notMaster: 'the mnodes have no master at the moment',
  noQuorum: 'too few mnodes are reachable: metadata cannot change until a majority of them is back',
  flowControl: 'too many changes are waiting for the other mnodes',
  transferring: 'another mnode is about to become master',
  changePending: 'another mnode membership change is in progress',
  invalidChange: 'the change is not valid for the current mnode membership',
};

/** 828 with a reason. */
export function notReady(detail: string): TaosError {
  return new TaosError(ErrorCode.MND_NOT_READY, undefined, { detail });
}

/** A vgroup that has begun and has no copy on the dnodes (end points) that should have one: nobody makes it anew, empty. */
export function lostVgroup(vgId: number, hosts: readonly string[]): TaosError {
  const where = hosts.join(', ');
  return new TaosError(ErrorCode.VND_INVALID_VGROUP_ID, undefined, {
    detail: `the data of vgroup ${vgId} is not on ${where}: restore the folder vnode/vnode${vgId} in its dataDir (is its disk mounted?) and restart taosd there, or discard its data: drop vgroup ${vgId}`,
  });
}

/** Asked the wrong mnode: `where` is the master's end point, if it is known. */
export function notMaster(where: string | undefined): TaosError {
  if (where === undefined) return notReady(SENTENCES.notMaster);
  return new RedirectError([where], `the mnode at ${where} is the master`);
}

/** What was refused; nothing of it was written. */
export function refused({ reason }: Refusal, where: string | undefined): TaosError {
  return reason === 'notMaster' ? notMaster(where) : notReady(SENTENCES[reason]);
}

/** Whoever waited at an mnode whose mastership ended. */
export function deposed(): TaosError {
  return notReady('the mnode is no longer the master');
}

/** What was proposed, and what the next master's log does not have: it may be asked for again. */
export function undone(): TaosError {
  return notReady('another mnode became master before the change was committed: nothing changed');
}

/** 769: nobody here can learn what became of a change. It must not be asked for again unless twice is once. */
export class UndecidedError extends TaosError {
  constructor() {
    super(ErrorCode.MND_ACTION_IN_PROGRESS, undefined, {
      detail:
        'the mnode lost leadership and cannot reach the new master: the change may or may not have been applied, check before retrying',
    });
  }
}
