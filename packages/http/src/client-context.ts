/** The context of one request; what costs something (the abort signal, the peer's address) is made when asked for. */
import type { ServerResponse } from 'node:http';
import { hostOf } from '@tdnode/rpc';
import { Stop, type RequestContext, type StopSignal } from '@tdnode/taosc';
import type { Credentials } from './credentials.ts';

/** Request context over a response that is not answered yet. */
export class ClientContext implements RequestContext {
  readonly user: string;
  readonly password: string;
  readonly pathDb: string | undefined;
  readonly #response: ServerResponse;
  #stop: Stop | undefined;

  constructor(credentials: Credentials, pathDb: string | undefined, response: ServerResponse) {
    this.user = credentials.user;
    this.password = credentials.password;
    this.pathDb = pathDb;
    this.#response = response;
  }

  /** Tells that the client has gone while its answer was not whole. */
  get signal(): StopSignal {
    if (this.#stop !== undefined) return this.#stop;
    const stop = new Stop();
    const response = this.#response;
    const gone = (): void => {
      if (!response.writableFinished) stop.abort(new Error('the client disconnected'));
    };
    if (response.destroyed) gone();
    else response.on('close', gone);
    return (this.#stop = stop);
  }

  get wire(): object {
    return this.#response.req.socket;
  }

  get clientAddress(): string {
    return hostOf(this.#response.req.socket);
  }
}
