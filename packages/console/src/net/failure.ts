/** What the server says when it refuses. */

/** An answer that is an error: TDengine's code and text, and the sentence that helps. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
  readonly code: number;
  readonly detail: string;
  /** Where in the statement, counted from 0; undefined: not known. */
  readonly position: number | undefined;

  constructor(code: number, text: string, detail: string) {
    super(text);
    const place = / \(at (\d+)\)$/u.exec(detail);
    this.code = code;
    this.detail = place === null ? detail : detail.slice(0, place.index);
    this.position = place === null ? undefined : Number(place[1]);
  }
}

/** Codes that mean: who asks is not let in (any more). */
const STRANGER: ReadonlySet<number> = new Set([3, 0x0350, 4357]);

/** Whether a new login would help. */
export function isLoginOver(error: unknown): boolean {
  return error instanceof Refusal && STRANGER.has(error.code);
}

/** Reads an answer whose status is not 200. */
export async function refusalOf(answer: Response): Promise<Refusal> {
  const text = await answer.text();
  const detail = (answer.headers.get('X-Taos-Detail') ?? '').replaceAll(
    /\\u([\da-f]{4})/gu,
    (_, hex: string) => String.fromCharCode(Number.parseInt(hex, 16)),
  );
  try {
    const { code, desc } = JSON.parse(text) as { code: number; desc: string };
    return new Refusal(code, desc, detail);
  } catch {
    return new Refusal(answer.status, text.slice(0, 200) || answer.statusText, detail);
  }
}

/** One sentence for any thrown thing. */
export function sentenceOf(error: unknown): string {
  if (error instanceof Refusal)
    return error.detail === '' ? error.message : `${error.message}: ${error.detail}`;
  return error instanceof Error ? error.message : String(error);
}
