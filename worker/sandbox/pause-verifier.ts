// The relay's proof that its Worker has stopped. The task runtime echoes a token that the job's code
// never sees, from a task of its own, so only while that code is not running.
import { isPausedMessage, type PauseRequest } from '../../web/protocol/sandbox/frame-messages.ts';

export class PauseVerifier {
  readonly #secret = crypto.getRandomValues(new Uint32Array(4)).join();
  readonly #pending: (() => void)[] = [];
  /** A Worker that was blocked echoes late, and that must not prove a later pause. */
  #pauses = 0;

  constructor(private readonly send: (request: PauseRequest & { token: string }) => void) {}

  /** Pauses the Worker, or has it confirm that it is still paused. */
  challenge(forGood: boolean, onProof: () => void): void {
    this.expect(onProof);
    this.send({ t: 'pause', forGood, token: this.#token });
  }

  expect(onProof: () => void): void {
    this.#pending.push(onProof);
  }

  /** Call it when the Worker has proven that it is stopped. */
  settle(): void {
    for (const onProof of this.#pending.splice(0)) onProof();
  }

  /** Call it when a pause ends. */
  reset(): void {
    this.#pauses++;
    this.settle();
  }

  /** Returns whether the Worker's message is an echo, current or not. */
  accept(data: unknown): boolean {
    const token = isPausedMessage(data) && (data as { token?: unknown }).token;
    if (typeof token !== 'string' || !token.startsWith(this.#secret)) return false;
    if (token === this.#token) this.settle();
    return true;
  }

  get #token(): string {
    return `${this.#secret}:${this.#pauses}`;
  }
}
