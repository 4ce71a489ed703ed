/** What a dnode and its HTTP workers exchange to reach vnodes. It stays within the process. */
import type { MessagePort } from 'node:worker_threads';
import { bool, count, f64, nothing, struct } from '@tdnode/codec';
import { call, service, type DnodeAddress } from '@tdnode/contracts';
import type { LinkSettings } from '@tdnode/sync';

/** What routing needs to know of the cluster, besides the metadata. The main thread owns it. */
export interface ClusterView {
  /** 0 before this dnode has joined a cluster. */
  readonly dnodeId: number;
  readonly dnodes: readonly DnodeAddress[];
  /** The dnodes to which there is no replication connection. */
  readonly unreachable: readonly number[];
  readonly hasArbitrator: boolean;
  /** The vgroups that have a vnode on this dnode. */
  readonly vgIds: readonly number[];
}

/** A message from the dnode to a worker. */
export type DnodeMessage =
  | { readonly kind: 'view'; readonly view: ClusterView }
  | { readonly kind: 'links'; readonly settings: LinkSettings }
  /** A direct channel to engine thread `engine` of `engines`. */
  | {
      readonly kind: 'engine';
      readonly engine: number;
      readonly engines: number;
      readonly port: MessagePort;
    };

/** The calls of `Absences`. */
export const absenceCalls = service('absences', {
  isDown: call({
    request: struct({ dnodeId: count, leastMs: f64 }),
    response: bool,
    isIdempotent: true,
  }),
});

/** Transfers the descriptor of a connection from another dnode to the worker. */
export const adoptLink = call({
  name: 'links.adopt',
  request: count,
  response: nothing,
  isIdempotent: false,
});
