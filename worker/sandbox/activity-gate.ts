// Untrusted code may use a core only while an item or a call runs. Whatever would wake it at other
// times (gate-globals.ts) waits here for the next one. While the gate is closed, this calls no
// built-in that the code could have replaced.
const { apply, defineProperty } = Reflect;
const NativePromise = Promise;
const { then } = Promise.prototype;

interface Waiting {
  readonly callback: () => void;
  next: Waiting | undefined;
}

export class ActivityGate {
  #isOpen = true;
  #first: Waiting | undefined;
  #last: Waiting | undefined;

  /** `report` gets what a deferred callback throws. Nothing passes while `outer` is closed. */
  constructor(
    private readonly report: (thrown: unknown) => void,
    private readonly outer?: ActivityGate,
  ) {}

  get isOpen(): boolean {
    return this.#isOpen && this.outer?.isOpen !== false;
  }

  /** Calls `callback` now, or when the gate opens. */
  run(callback: () => void): void {
    if (this.outer?.isOpen === false) return this.outer.run(() => this.run(callback));
    if (this.#isOpen) return callback();
    const waiting = { callback, next: undefined };
    if (this.#last === undefined) this.#first = waiting;
    else this.#last.next = waiting;
    this.#last = waiting;
  }

  /** Follows a promise of the browser's, but settles only while the gate is open. */
  follow<T>(promise: Promise<T>): Promise<T> {
    // `then` looks up the constructor, and a getter there would be given the promise itself.
    defineProperty(promise, 'constructor', { value: undefined });
    return new NativePromise((resolve, reject) =>
      apply(then, promise, [
        (value: T) => this.run(() => resolve(value)),
        (reason: unknown) => this.run(() => reject(reason)),
      ]),
    );
  }

  open(): void {
    this.#isOpen = true;
    let waiting = this.#first;
    this.#first = this.#last = undefined;
    for (; waiting !== undefined; waiting = waiting.next) {
      try {
        this.run(waiting.callback);
      } catch (thrown) {
        this.report(thrown);
      }
    }
  }

  /** Forgets the callbacks that wait. */
  clear(): void {
    this.#first = this.#last = undefined;
  }

  close(): void {
    this.#isOpen = false;
  }
}
