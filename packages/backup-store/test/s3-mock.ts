/** A small S3 server in memory, on loopback, for the bucket `bucket`. It checks no signatures. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface MockRequest {
  /** The S3 operation. */
  readonly operation: 'list' | 'get' | 'put' | 'begin' | 'part' | 'complete' | 'delete';
  readonly key: string;
  readonly isPathStyle: boolean;
  readonly response: http.ServerResponse;
  /** Responds as S3 does. */
  readonly serve: () => void;
}

export function refuse(response: http.ServerResponse, status: number, code: string): void {
  response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
}

/** Like a bucket with Object Lock, it refuses uploads without their Content-MD5. */
export class S3Mock {
  readonly objects = new Map<string, Buffer>();
  handle: (request: MockRequest) => unknown = ({ serve }) => serve();
  readonly #uploads = new Map<string, Buffer[]>();
  readonly #server = http.createServer((request, response) => void this.#take(request, response));

  /** Resolves with the port. */
  async listen(): Promise<number> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return (this.#server.address() as AddressInfo).port;
  }

  close(): void {
    this.#server.close().closeAllConnections();
  }

  async #take(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const { method, headers, url } = request;
    const body = await buffer(request);
    const { pathname, searchParams: query } = new URL(url!, 'http://localhost');
    const isPathStyle = !headers.host!.startsWith('bucket.');
    const key = decodeURIComponent(pathname.slice(isPathStyle ? '/bucket/'.length : 1));
    const operations = {
      GET: key === '' ? 'list' : 'get',
      PUT: query.has('uploadId') ? 'part' : 'put',
      POST: query.has('uploadId') ? 'complete' : 'begin',
      DELETE: 'delete',
    } as const;
    const operation = operations[method as keyof typeof operations];
    const xml = (content: string): unknown => response.end(`<Result>${content}</Result>`);
    const upload = (store: () => unknown): unknown => {
      if (headers['content-md5'] !== createHash('md5').update(body).digest('base64'))
        return refuse(response, 400, 'InvalidRequest');
      store();
      return response.writeHead(200, { etag: '"tag"' }).end();
    };
    const serve: Record<MockRequest['operation'], () => unknown> = {
      list: () => xml(this.#listing(query.get('prefix')!)),
      get: () => this.#get(key, headers.range, response),
      put: () => upload(() => this.objects.set(key, body)),
      begin: () => {
        this.#uploads.set(key, []);
        xml('<UploadId>1</UploadId>');
      },
      part: () =>
        upload(() => (this.#uploads.get(key)![Number(query.get('partNumber')) - 1] = body)),
      complete: () => {
        if (!this.#uploads.has(key)) return refuse(response, 404, 'NoSuchUpload');
        this.objects.set(key, Buffer.concat(this.#uploads.get(key)!));
        this.#uploads.delete(key);
        return xml('<ETag>"tag"</ETag>');
      },
      delete: () => {
        (query.has('uploadId') ? this.#uploads : this.objects).delete(key);
        response.writeHead(204).end();
      },
    };
    this.handle({ operation, key, isPathStyle, response, serve: serve[operation] });
  }

  #listing(prefix: string): string {
    const entries = [...this.objects]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, { length }]) => `<Contents><Key>${key}</Key><Size>${length}</Size></Contents>`);
    return `<IsTruncated>false</IsTruncated>${entries.join('')}`;
  }

  #get(key: string, range: string | undefined, response: http.ServerResponse): unknown {
    const object = this.objects.get(key);
    if (object === undefined) return refuse(response, 404, 'NoSuchKey');
    if (range === undefined) return response.writeHead(200, { etag: '"tag"' }).end(object);
    const [first, last] = range.slice('bytes='.length).split('-').map(Number) as [number, number];
    if (first >= object.length) return refuse(response, 416, 'InvalidRange');
    const bytes = object.subarray(first, last + 1);
    const contentRange = `bytes ${first}-${first + bytes.length - 1}/${object.length}`;
    return response.writeHead(206, { etag: '"tag"', 'content-range': contentRange }).end(bytes);
  }
}
