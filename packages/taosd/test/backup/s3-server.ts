/** A real S3 server on loopback, SeaweedFS's `weed`, behind a proxy that counts requests and can fail them. */
import { spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { reservePorts, type PortBlock } from '@tdnode/launch';
import { until } from '@tdnode/testkit';

export const hasWeed = spawnSync('weed', ['version']).status === 0;
export const BUCKET = 'backups';
export const credentials = { accessKeyId: 'TESTACCESSKEY', secretAccessKey: 'test-secret-key' };

const PORTS = ['master.port', 'volume.port', 'filer.port', 's3.port'].flatMap((name) => [
  name,
  `${name}.grpc`,
]);

export class S3Server {
  /** Method and URL of each request so far. */
  readonly requests: string[] = [];
  /** What the proxy does with a request instead of passing it on: an HTTP status, a closed connection, or nothing. */
  fault: (request: string) => number | 'reset' | 'stall' | undefined = () => undefined;
  readonly #dir = mkdtempSync(path.join(tmpdir(), 'tdnode-s3-'));
  readonly #proxy = http.createServer((request, response) => this.#pass(request, response));
  #ports: PortBlock | undefined;
  #weed: ChildProcess | undefined;

  /** The proxy's URL. */
  get endpoint(): string {
    return `http://127.0.0.1:${(this.#proxy.address() as AddressInfo).port}`;
  }

  /** Resolves when the bucket takes objects. */
  async start(): Promise<void> {
    const { port } = (this.#ports = await reservePorts());
    const identity = {
      name: 'test',
      actions: ['Admin'],
      credentials: [{ accessKey: credentials.accessKeyId, secretKey: credentials.secretAccessKey }],
    };
    writeFileSync(`${this.#dir}/s3.json`, JSON.stringify({ identities: [identity] }));
    const options = [
      ...PORTS.map((name, i) => `-${name}=${port + i}`),
      ...'-s3 -s3.config=s3.json -s3.port.iceberg=0 -dir=. -ip=127.0.0.1 -ip.bind=127.0.0.1'.split(
        ' ',
      ),
      ...'-master.telemetry=false -master.volumeSizeLimitMB=64 -volume.max=40 -volume.minFreeSpace=0'.split(
        ' ',
      ),
    ];
    this.#weed = spawn('weed', ['-logtostderr', 'server', ...options], {
      cwd: this.#dir,
      stdio: 'ignore',
    });
    await once(this.#proxy.listen(0, '127.0.0.1'), 'listening');
    const client = new S3Client({
      endpoint: this.endpoint,
      region: 'us-east-1',
      credentials,
      forcePathStyle: true,
      maxAttempts: 1,
    });
    await until(async () => {
      if (this.#weed!.exitCode !== null) throw new Error(`weed ended with ${this.#weed!.exitCode}`);
      await Promise.allSettled([client.send(new CreateBucketCommand({ Bucket: BUCKET }))]);
      const [put] = await Promise.allSettled([
        client.send(new PutObjectCommand({ Bucket: BUCKET, Key: 'probe', Body: 'x'.repeat(5000) })),
      ]);
      return put.status === 'fulfilled';
    });
    client.destroy();
  }

  async dispose(): Promise<void> {
    this.#proxy.close().closeAllConnections();
    if (this.#weed?.kill('SIGKILL') === true) await once(this.#weed, 'exit');
    this.#ports?.release();
    rmSync(this.#dir, { recursive: true, force: true });
  }

  #pass(request: http.IncomingMessage, response: http.ServerResponse): void {
    const { method, url, headers } = request;
    this.requests.push(`${method} ${url}`);
    const fault = this.fault(`${method} ${url}`);
    if (fault === 'reset') response.destroy();
    else if (fault === 'stall') request.resume();
    else if (fault !== undefined) request.resume().on('end', () => response.writeHead(fault).end());
    else {
      const port = this.#ports!.port + PORTS.indexOf('s3.port');
      const onward = http.request(
        { host: '127.0.0.1', port, method, path: url, headers },
        (answer) => answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
      );
      request.pipe(onward.on('error', () => response.destroy()));
    }
  }
}
