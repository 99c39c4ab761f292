// `node:readline`, for the lines of a stream.
import { EventEmitter, on } from 'node:events';
import type { Readable } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';
import { withRefusals } from './refusals.ts';

interface Options {
  readonly input: Readable;
  readonly signal?: AbortSignal;
}

class Interface extends EventEmitter {
  readonly input: Readable;
  closed = false;
  paused = false;
  #lines: AsyncIterableIterator<string> | undefined;

  constructor(options: Options | Readable) {
    super();
    const { input, signal }: Options = 'input' in options ? options : { input: options };
    this.input = input;
    const decoder = new StringDecoder();
    let [rest, endedInReturn] = ['', false];
    const onData = (chunk: Buffer) => {
      const text = decoder.write(chunk);
      if (text === '') return;
      const lines = text.slice(endedInReturn && text.startsWith('\n') ? 1 : 0).split(/\r\n?|\n/);
      lines[0] = rest + lines[0];
      [rest, endedInReturn] = [lines.pop()!, text.endsWith('\r')];
      for (const line of lines) this.emit('line', line);
    };
    const onEnd = () => {
      if (rest !== '') this.emit('line', rest);
      this.close();
    };
    const listeners = Object.entries({
      data: onData,
      end: onEnd,
      error: (error: unknown) => this.emit('error', error),
    });
    this.once('close', () => listeners.forEach(([type, listener]) => input.off(type, listener)));
    signal?.addEventListener('abort', () => this.close());
    if (signal?.aborted) queueMicrotask(() => this.close());
    // Files arrive sooner than in Node, so reading waits for a listener, or lines would be lost.
    this.once('newListener', () => {
      if (!this.closed) for (const [type, listener] of listeners) input.on(type, listener);
      if (!this.paused) input.resume();
    });
  }

  pause(): this {
    return this.#setPaused(true);
  }
  resume(): this {
    return this.#setPaused(false);
  }
  #setPaused(paused: boolean): this {
    if (this.paused === paused || this.closed) return this;
    this.paused = paused;
    this.input[paused ? 'pause' : 'resume']();
    this.emit(paused ? 'pause' : 'resume');
    return this;
  }

  close(): void {
    if (this.closed) return;
    this.pause().closed = true;
    this.emit('close');
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<string> {
    if (this.#lines !== undefined) return this.#lines;
    const events = on(this, 'line', { close: ['close'], highWaterMark: 1024 });
    if (this.closed) void events.return!();
    // Not a generator: after a `break`, a second loop gets the lines that had been read.
    const lines: AsyncIterableIterator<string> = {
      async next() {
        const { done, value } = (await events.next()) as IteratorResult<[string], undefined>;
        return done ? { done, value } : { done: false, value: value[0] };
      },
      return: () => events.return!() as Promise<IteratorResult<string>>,
      [Symbol.asyncIterator]: () => lines,
    };
    return (this.#lines = lines);
  }
}

withRefusals('readline/Interface', Interface.prototype);

const createInterface = (options: Options | Readable) => new Interface(options);

export default { Interface, createInterface };
