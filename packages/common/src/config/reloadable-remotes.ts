import { isDeepStrictEqual } from 'node:util';
import type { Config } from './parameters.ts';
import { remoteParameters, remotesOf, type RemoteParameter, type Remotes } from './remotes.ts';

/** The values of the parameters that name remotes. */
export type RemoteConfig = Pick<Config, RemoteParameter>;

/** What a reload did to one remote. It has no secret. */
export interface RemoteChange {
  readonly parameter: RemoteParameter;
  readonly name: string;
  readonly kind: 'added' | 'changed' | 'removed';
}

type RemoteLists = { readonly [P in RemoteParameter]: readonly Remotes[P][] };
type Listener = (changes: readonly RemoteChange[]) => void;

/** The remotes of one thread. A reload of taos.cfg replaces them, so they are read at each use. */
export class ReloadableRemotes {
  #config: RemoteConfig;
  #lists: RemoteLists;
  readonly #listeners: Listener[] = [];

  constructor(config: RemoteConfig) {
    this.#config = config;
    this.#lists = listsOf(config);
  }

  /** The current values, for another thread. */
  get config(): RemoteConfig {
    return this.#config;
  }

  /** The remotes of one kind, in the order of their lines. */
  of<P extends RemoteParameter>(parameter: P): RemoteLists[P] {
    return this.#lists[parameter];
  }

  /** Calls `listener` after each `replace`. */
  onChange(listener: Listener): void {
    this.#listeners.push(listener);
  }

  /** Takes new values, and returns how they differ. */
  replace(config: RemoteConfig): RemoteChange[] {
    const lists = listsOf(config);
    const changes = remoteParameters.flatMap((one) => changesOf(one, this.#lists[one], lists[one]));
    this.#config = config;
    this.#lists = lists;
    for (const listener of this.#listeners) listener(changes);
    return changes;
  }
}

function listsOf(config: RemoteConfig): RemoteLists {
  return {
    alertTarget: remotesOf('alertTarget', config.alertTarget),
    mqttBroker: remotesOf('mqttBroker', config.mqttBroker),
    pipeTarget: remotesOf('pipeTarget', config.pipeTarget),
  };
}

function changesOf(
  parameter: RemoteParameter,
  before: readonly Remotes[RemoteParameter][],
  after: readonly Remotes[RemoteParameter][],
): RemoteChange[] {
  const names = new Set([...before, ...after].map(({ name }) => name));
  return [...names].flatMap((name): RemoteChange[] => {
    const old = before.find((remote) => remote.name === name);
    const next = after.find((remote) => remote.name === name);
    if (old === undefined) return [{ parameter, name, kind: 'added' }];
    if (next === undefined) return [{ parameter, name, kind: 'removed' }];
    return isDeepStrictEqual(old, next) ? [] : [{ parameter, name, kind: 'changed' }];
  });
}
