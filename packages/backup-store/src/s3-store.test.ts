import { randomBytes } from 'node:crypto';
import { errorMessageOf } from '@tdnode/common';
import { expect, onTestFinished, test } from 'vitest';
import { S3Mock, refuse, type MockRequest } from '../test/s3-mock.ts';
import { S3Store, type S3Settings } from './s3-store.ts';

const { signal } = new AbortController();
const SMALL = Buffer.from('0123456789');
const LARGE = randomBytes(8 * 1024 * 1024 + 10);
type Operation = MockRequest['operation'];
type Respond = (request: MockRequest) => unknown;

/** A bucket with the object `a/old`. */
async function newBucket(
  settings: Partial<S3Settings> = {},
  host = '127.0.0.1',
): Promise<{ mock: S3Mock; store: S3Store }> {
  const mock = new S3Mock();
  onTestFinished(() => mock.close());
  mock.objects.set('p/a/old', SMALL);
  const store = new S3Store({
    bucket: 'bucket',
    prefix: 'p/',
    endpoint: `http://${host}:${await mock.listen()}`,
    region: 'us-east-1',
    credentials: { accessKeyId: 'key', secretAccessKey: 'secret' },
    ...settings,
  });
  return { mock, store };
}

/** Runs the call that includes an operation, and checks its result. */
async function use(store: S3Store, mock: S3Mock, operation: Operation): Promise<void> {
  if (operation === 'list') {
    expect(await store.list('a/', signal)).toEqual([{ key: 'a/old', size: 10 }]);
  } else if (operation === 'get') {
    const bytes = await store.get('a/old', signal, { offset: 2, length: 3 });
    expect(Buffer.from(bytes!).toString()).toBe('234');
  } else if (operation === 'delete') {
    await store.remove(['a/old'], signal);
    expect(mock.objects.size).toBe(0);
  } else {
    const bytes = operation === 'put' ? SMALL : LARGE;
    await store.put('a/new', bytes.length, [bytes], signal);
    expect(mock.objects.get('p/a/new')?.equals(bytes)).toBe(true);
  }
}

function reply(body: string, headers = {}, status = 200): Respond {
  return ({ response }) => response.writeHead(status, headers).end(body);
}

const page = reply('<html><body>Sign in</body></html>', {
  'content-type': 'text/html',
  etag: 'W/"1"',
});
const listing = (content: string): Respond =>
  reply(`<ListBucketResult>${content}</ListBucketResult>`);
const COMPLETE = '<IsTruncated>false</IsTruncated>';
const TRUNCATED = '<IsTruncated>true</IsTruncated>';

test.each<[Operation, string, Respond]>([
  ['put', 'has no ETag', reply('')],
  ['put', 'does not return it', page],
  ['begin', 'has no UploadId', page],
  ['part', 'has no ETag', reply('')],
  ['complete', 'does not return it', page],
  ['complete', 'does not return it', ({ response }) => refuse(response, 404, 'NoSuchUpload')],
  ['delete', 'still has the object', page],
  ['get', 'is not an object', page],
  ['get', 'is not an object', reply('{"status":"ok"}', { 'content-type': 'application/json' })],
  ['get', 'is not an object', reply('')],
  ['get', 'not the requested range', reply('012', { 'content-range': 'bytes 0-2/10' }, 206)],
  ['get', 'not the requested range', reply('23', { 'content-range': 'bytes 2-3/10' }, 206)],
  ['get', 'HTTP 404', reply('Not found', {}, 404)],
  ['list', 'has no IsTruncated', page],
  ['list', 'has no IsTruncated', reply('')],
  ['list', "is not S3's XML", reply(`<ListBucketResult>${COMPLETE}<Contents><Key>p/a/o`)],
  ['list', "is not S3's XML", reply(`<ListBucketResult>${COMPLETE}`)],
  ['list', 'has no NextContinuationToken', listing(TRUNCATED)],
  [
    'list',
    'repeats a page',
    listing(`${TRUNCATED}<NextContinuationToken>1</NextContinuationToken>`),
  ],
  [
    'list',
    'outside the prefix',
    listing(`${COMPLETE}<Contents><Key>p/b/x</Key><Size>1</Size></Contents>`),
  ],
  ['list', 'has no Size', listing(`${COMPLETE}<Contents><Key>p/a/x</Key></Contents>`)],
])('a false response to %s is an error: %s', async (operation, message, respond) => {
  const { mock, store } = await newBucket();
  mock.handle = (request) => (request.operation === operation ? respond(request) : request.serve());
  expect(await use(store, mock, operation).catch(errorMessageOf)).toMatch(
    new RegExp(`^the backup target failed to .*${message}`),
  );
});

const resetInBody: Respond = ({ response }) =>
  response.writeHead(200, { 'content-length': 100 }).write('<', () => response.destroy());
const loseResponse: Respond = ({ response, serve }) => {
  response.destroy();
  serve();
};

test.each<[Operation, Respond]>([
  ['get', resetInBody],
  ['get', reply('0123456789')],
  ['list', resetInBody],
  ['list', page],
  ['put', ({ response }) => refuse(response, 400, 'BadDigest')],
  ['part', ({ response }) => refuse(response, 503, 'SlowDown')],
  ['complete', ({ response }) => refuse(response, 200, 'InternalError')],
  ['complete', loseResponse],
  ['delete', loseResponse],
])('%s succeeds after one fault (%#)', async (operation, respond) => {
  const { mock, store } = await newBucket();
  let count = 0;
  mock.handle = (request) =>
    request.operation === operation && count++ === 0 ? respond(request) : request.serve();
  await use(store, mock, operation);
  expect(count).toBeGreaterThan(0);
});

test('an empty object can be written, and a missing one removed', async () => {
  const { mock, store } = await newBucket();
  await store.put('a/empty', 0, [], signal);
  expect(await store.get('a/empty', signal)).toHaveLength(0);
  mock.handle = ({ response }) => refuse(response, 404, 'NoSuchKey');
  await expect(store.remove(['a/none'], signal)).resolves.toBeUndefined();
});

test.each([
  ['auto', false, [true, true]],
  ['auto', true, [true, false, false]],
  ['path', false, [true, true]],
  ['virtual', false, [false, false]],
] as const)('style %s, with paths refused: %s', async (style, refusesPaths, expected) => {
  const { mock, store } = await newBucket({ style }, 'localhost');
  const usedPath: boolean[] = [];
  mock.handle = ({ isPathStyle, response, serve }) => {
    usedPath.push(isPathStyle);
    if (isPathStyle && refusesPaths) refuse(response, 403, 'SecondLevelDomainForbidden');
    else serve();
  };
  await use(store, mock, 'list');
  await use(store, mock, 'get');
  expect(usedPath).toEqual(expected);
});

test.each([
  ['path', 'localhost', 'bucket', 'needs virtual style, but backupS3Style is path'],
  ['auto', '127.0.0.1', 'bucket', 'needs virtual style, but backupS3Endpoint has an IP address'],
  ['virtual', '127.0.0.1', 'bucket', 'is virtual, but backupS3Endpoint has an IP address'],
  ['virtual', 'localhost', 'My_Bucket', "is virtual, but the bucket's name is not"],
] as const)('style %s is refused for %s and %s', async (style, host, bucket, message) => {
  const listed = newBucket({ style, bucket }, host).then(({ mock, store }) => {
    mock.handle = ({ response }) => refuse(response, 403, 'PathStyleDomainForbidden');
    return store.list('a/', signal);
  });
  expect(await listed.catch(errorMessageOf)).toContain(message);
});
