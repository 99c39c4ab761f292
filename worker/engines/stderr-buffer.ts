// Collects a program's standard error: logs it line by line, and retains the tail for a failed
// item's message.
import { logCharsMax } from '../../web/protocol/sandbox/frame-messages.ts';

const tailCharsMax = 4_000;

export class StderrBuffer {
  readonly #decoder = new TextDecoder();
  #line = '';
  #tail = '';

  constructor(private readonly log: (line: string) => void) {}

  add(bytes: Uint8Array): void {
    const text = this.#decoder.decode(bytes, { stream: true });
    // Programs often write one character at a time, so trim in batches.
    this.#tail += text;
    if (this.#tail.length > 2 * tailCharsMax) this.#tail = this.#tail.slice(-tailCharsMax);
    this.#line += text;
    if (!/[\r\n]/.test(text) && this.#line.length < logCharsMax) return;
    const lines = this.#line.split(/\r\n|[\r\n]/);
    this.#line = lines.length > 1 ? lines.pop()! : '';
    for (const line of lines) if (line.trim() !== '') this.log(line);
  }

  /** The retained tail. */
  get tail(): string {
    return this.#tail;
  }

  /** Flushes the last line, and returns the final lines, at most `charsMax` long. */
  end(charsMax: number): string {
    if (this.#line !== '') this.log(this.#line);
    this.#line = '';
    // A progress bar writes over its own line.
    const text = this.#tail.replaceAll(/[^\r\n]*\r(?!\n)/g, '').trim();
    if (text.length <= charsMax) return text;
    const end = text.slice(-charsMax);
    return end.slice(end.indexOf('\n') + 1);
  }
}
