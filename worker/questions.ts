// The Worker's requests to the page: reading chunks of shared files, within the relay's concurrency limit, and storing checkpoints.
import { concatBytes } from '../web/kernel/lib/bytes.ts';
import type { FileLike } from '../web/kernel/lib/files.ts';
import { answerBytesMax, questionsMax, type Answer, type Question } from '../web/kernel/protocol/sandbox-frame.ts';

export class Questions {
  readonly #open = new Map<number, (answer: Answer) => void>();
  readonly #waiting: (() => void)[] = [];
  #nextId = 1;

  constructor(
    private readonly post: (question: Question, transfer?: Transferable[]) => void,
    private readonly bytesOf: (file: FileLike) => Promise<ArrayBuffer>,
  ) {}

  /** Bytes [from, end) of a shared file. @throws Error with the page's message if they are unavailable */
  async read(file: number, from: number, end: number): Promise<Uint8Array<ArrayBuffer>> {
    const pieces: Promise<Uint8Array>[] = [];
    for (let at = from; at < end; at += answerBytesMax) pieces.push(this.#piece(file, at, Math.min(end, at + answerBytesMax)));
    return concatBytes(await Promise.all(pieces));
  }

  /** Posts synchronously, so that code which never awaits can checkpoint too. Resolves when the page has received the state. */
  async keep(index: number, state: Uint8Array<ArrayBuffer>): Promise<void> {
    const id = this.#nextId++;
    const answer = new Promise<Answer>((resolve) => this.#open.set(id, resolve));
    this.post({ t: 'keep', id, index, state }, [state.buffer]);
    await answer;
  }

  answered(answer: Answer): void {
    this.#open.get(answer.id)?.(answer);
    this.#open.delete(answer.id);
    this.#waiting.shift()?.();
  }

  async #piece(file: number, from: number, end: number): Promise<Uint8Array> {
    while (this.#open.size >= questionsMax) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const id = this.#nextId++;
    const answer = new Promise<Answer>((resolve) => this.#open.set(id, resolve));
    this.post({ t: 'ask', id, range: { file, from, end } });
    const { file: piece, message } = await answer;
    if (piece === undefined) throw new Error(message);
    return new Uint8Array(await this.bytesOf(piece));
  }
}
