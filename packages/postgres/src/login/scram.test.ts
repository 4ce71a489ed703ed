/** A proof counts only for the user, the header and the nonce of its own exchange. */
import { expect, test } from 'vitest';
import { askForProof } from './scram.ts';

const PROOF = Buffer.alloc(32, 1);

/** `finalOf` builds the client's last message, without its proof, from the server's nonce. */
function exchange(finalOf: (nonce: string) => string, header = 'n,,') {
  const first = Buffer.from(`${header}n=root,r=abc`);
  const ask = async (kind: string, text: string) => {
    if (kind === 'sasl') return { string: () => 'SCRAM-SHA-256', value: () => first, end() {} };
    const nonce = /^r=([^,]*)/u.exec(text)![1]!;
    return { bytes: () => Buffer.from(`${finalOf(nonce)},p=${PROOF.toString('base64')}`) };
  };
  return askForProof({ ask } as never, 'u', { salt: Buffer.from('s'), iterations: 9 } as never);
}

test('the proof is for the user of the startup message, and covers a new nonce each time', async () => {
  const proofs = await Promise.all([1, 2].map(() => exchange((nonce) => `c=biws,r=${nonce}`)));
  expect(proofs[0]).toEqual({
    user: 'u',
    authMessage: expect.stringMatching(/^n=root,r=abc,r=(abc[^,]{24}),s=cw==,i=9,c=biws,r=\1$/u),
    proof: PROOF,
  });
  expect(proofs[1]!.authMessage).not.toBe(proofs[0]!.authMessage);
});

test.each<[string, (nonce: string) => string, string]>([
  ["only the client's nonce", () => 'c=biws,r=abc', 'n,,'],
  ['a longer nonce', (nonce) => `c=biws,r=${nonce}x`, 'n,,'],
  ['another header', (nonce) => `c=biws,r=${nonce}`, 'y,,'],
])('a final message with %s is refused', async (_, finalOf, header) => {
  await expect(exchange(finalOf, header)).rejects.toThrow('does not repeat');
});
