/** What the handlers of all packages find on a request, besides fastify's own properties. */
import { assert, type Intake, type SqlDialect } from '@tdnode/common';
import { hostOf, type Login } from '@tdnode/rpc';
import type { RequestContext } from '@tdnode/coordinator';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { ClientContext, type StatementSettings } from './requests/client-context.ts';
import type { RecordSql } from './requests/record-sql.ts';
import { RequestBody } from './requests/request-body.ts';
import { pathOf, searchParamsOf } from './requests/request-url.ts';

declare module 'fastify' {
  interface FastifyInstance {
    /** Undefined unless statements are logged. */
    readonly recordSql: RecordSql | undefined;
  }

  interface FastifyRequest {
    /** As sent: still percent-encoded. */
    readonly path: string;
    /** The URL's parameters, parsed at each use. `query` is always empty. */
    readonly searchParams: URLSearchParams;
    /** Unlike `ip`, an IPv4 address is never in IPv6's form. */
    readonly clientAddress: string;
    /** Undefined if the route needs none. */
    login: Login | undefined;
    /** The authenticated user. */
    readonly user: string;
    /** The body, which the handler reads when it wants to. Sending the reply releases it. */
    payload: RequestBody;
  }

  interface FastifyReply {
    /** The coordinator's context for the user's statements, which end if this reply is abandoned. */
    sqlContext<Dialect extends SqlDialect | undefined>(
      settings: StatementSettings<Dialect>,
    ): RequestContext & { readonly dialect: Dialect };
  }
}

/** Adds the properties above, and the hooks that begin and end a request's body. */
export function decorateRequests(app: FastifyInstance, intake: Intake): void {
  app.decorateRequest('path', {
    getter() {
      return pathOf(this.originalUrl);
    },
  });
  app.decorateRequest('searchParams', {
    getter() {
      return searchParamsOf(this.url);
    },
  });
  app.decorateRequest('clientAddress', {
    getter() {
      return hostOf(this.socket);
    },
  });
  app.decorateRequest('login');
  app.decorateRequest('user', {
    getter() {
      return verifiedLogin(this).user;
    },
  });
  app.decorateReply('sqlContext', function (settings) {
    return new ClientContext(verifiedLogin(this.request), settings, this.raw);
  });

  app.decorateRequest('payload');
  app.addHook('onRequest', (request, _reply, done) => {
    request.payload = new RequestBody(request, intake);
    done();
  });
  // Not when the connection closes: the handler may still be using the bytes then.
  app.addHook('onSend', (request, _reply, _payload, done) => {
    done();
    request.payload.release();
  });
}

function verifiedLogin({ login }: FastifyRequest): Login {
  assert(login !== undefined, 'the route authenticates its requests');
  return login;
}
