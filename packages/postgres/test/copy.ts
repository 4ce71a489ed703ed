import pg from 'pg';

interface CopyConnection {
  sendCopyFromChunk(chunk: Buffer): void;
  endCopyFrom(): void;
}

/** Runs a COPY in either direction, and returns what the server has sent. */
export function runCopy(
  session: pg.Client,
  text: string,
  data: string | Uint8Array = '',
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    const query = Object.assign(new pg.Query(text), {
      handleCopyData: ({ chunk }: { chunk: Buffer }) => chunks.push(Buffer.from(chunk)),
      handleCopyInResponse(connection: CopyConnection) {
        connection.sendCopyFromChunk(Buffer.from(data));
        connection.endCopyFrom();
      },
    });
    session
      .query(query)
      .on('error', reject)
      .on('end', () => resolve(Buffer.concat(chunks)));
  });
}
