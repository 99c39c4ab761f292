// The relay's proof that its Worker has stopped. The task runtime echoes a token that the job's code
// never sees, from a task of its own, so only while that code is not running.
import {
  isPausedMessage,
  type PauseRequest,
} from '../../web/kernel/protocol/sandbox/frame-messages.ts';

export class PauseVerifier {
  readonly #token = crypto.getRandomValues(new Uint32Array(4)).join();
  readonly #pending: (() => void)[] = [];

  constructor(private readonly send: (request: PauseRequest & { token: string }) => void) {}

  /** Pauses the Worker, or has it confirm that it is still paused. */
  challenge(forGood: boolean, onProof: () => void): void {
    this.#pending.push(onProof);
    this.send({ t: 'pause', forGood, token: this.#token });
  }

  /** Returns whether the Worker's message is the proof for a pending challenge. */
  accept(data: unknown): boolean {
    if (!isPausedMessage(data) || (data as { token?: unknown }).token !== this.#token) return false;
    const onProof = this.#pending.shift();
    onProof?.();
    return onProof !== undefined;
  }
}
