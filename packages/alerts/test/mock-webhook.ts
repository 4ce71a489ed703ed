/** A webhook on loopback that records its requests and can be made to fail. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** One alert in Alertmanager's webhook format. */
export interface WebhookAlert {
  readonly status: 'firing' | 'resolved';
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly startsAt: string;
  readonly endsAt: string;
  readonly fingerprint: string;
}

/** A request, with the status of its response. */
export interface WebhookRequest {
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: { readonly alerts: readonly WebhookAlert[] };
  readonly status: number | 'none';
}

/** Listens after `start`, until `close`. */
export class MockWebhook {
  readonly requests: WebhookRequest[] = [];
  /** The status of the next responses; `none`: requests are left open. */
  status: number | 'none' = 200;
  readonly #server: Server = createServer((request, response) => {
    const record = (body: unknown): void => {
      const { status } = this;
      const { url = '', headers } = request;
      this.requests.push({ url, headers, body: body as WebhookRequest['body'], status });
      if (status !== 'none') response.writeHead(status, { location: '/moved' }).end();
    };
    json(request).then(record, (error: Error) => response.destroy(error));
  });

  /** `127.0.0.1:port`. */
  get host(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  /** The alerts of a rule that were accepted, in order. */
  alertsOf(rule: string): WebhookAlert[] {
    return this.requests
      .flatMap(({ status, body }) => (status === 200 ? body.alerts : []))
      .filter(({ labels }) => labels['alertname'] === rule);
  }

  /** The accepted alerts of a rule as `<status> <tbname>`, such as `firing d1`. */
  eventsOf(rule: string): string[] {
    return this.alertsOf(rule).map(({ status, labels }) => `${status} ${labels['tbname']}`);
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}

/** The value of `alertTarget` in the test harness's settings that gives one line per target. */
export function targetLines(...targets: readonly string[]): string {
  return targets.join('\nalertTarget ');
}
