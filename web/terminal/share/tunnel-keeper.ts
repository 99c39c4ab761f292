// Keeps a tunnel running: learns its address from its output, checks that the address leads to this
// site, and restarts the program when it ends or its address is lost.
import { backoffMs } from '../../kernel/lib/async/backoff.ts';
import { originsIn, type TunnelProgram } from './tunnel-programs.ts';

export type ProbeResult =
  | { readonly kind: 'reached' }
  /** If this machine is `offline`, the result says nothing about the tunnel. */
  | { readonly kind: 'failed' | 'offline'; readonly reason: string };

export interface TunnelOptions {
  readonly program: TunnelProgram;
  /** Used instead of the addresses in the output. */
  readonly fixedOrigin?: string | undefined;
  /** Resolves when the program has ended. */
  run(onLine: (line: string) => void, signal: AbortSignal): Promise<void>;
  probe(origin: string): Promise<ProbeResult>;
  /** Whether anybody is connected through the tunnel. */
  hasVisitors(): boolean;
  /** Called when an address begins to work, also after a restart, or when it cannot be checked. */
  onAddress(origin: string, hasAnswered: boolean): void;
  report(message: string): void;
}

const probeEveryMs = { working: 10_000, failing: 1_000 };
const restartDelayMs = { first: 500, max: 30_000 };
/** The program may be waiting for the user, for example to log in. */
const showOutputAfterMs = 15_000;
/** Some machines cannot reach their own tunnel, although others can. */
const giveUncheckedAfterMs = 60_000;
const linesKept = 8;
const originsKept = 4;

/** Resolves when the program has ended after `signal`. Rejects if `run` does. */
export async function keepTunnel(options: TunnelOptions, signal: AbortSignal): Promise<void> {
  let lastMessage = '';
  for (let failures = 1; !signal.aborted; failures++) {
    const run = new TunnelRun(options, signal);
    const message = await run.finish();
    if (signal.aborted) return;
    if (run.hasWorked) [failures, lastMessage] = [1, ''];
    // Time stamps and ids differ between the attempts.
    if (message.replaceAll(/\d+/g, '') !== lastMessage) options.report(message);
    lastMessage = message.replaceAll(/\d+/g, '');
    await sleep(backoffMs(failures, restartDelayMs.first, restartDelayMs.max), signal);
  }
}

/** One run of the program. */
class TunnelRun {
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  /** Ends the wait for the next probe. */
  #woken = new AbortController();
  #lines: string[] = [];
  /** The addresses that were printed since one last began to work, newest first. */
  #candidates: string[];
  #readyAt: number;
  /** The address that has worked. */
  #origin: string | undefined;
  #loss: string | undefined;

  constructor(
    private readonly options: TunnelOptions,
    signal: AbortSignal,
  ) {
    this.#signal = AbortSignal.any([signal, this.#ended.signal]);
    this.#signal.addEventListener('abort', () => this.#woken.abort());
    this.#candidates = options.fixedOrigin === undefined ? [] : [options.fixedOrigin];
    this.#readyAt = options.program.ready === undefined ? 0 : Infinity;
  }

  get hasWorked(): boolean {
    return this.#origin !== undefined;
  }

  /** Resolves with a message that says why the run has ended. */
  async finish(): Promise<string> {
    const running = this.options.run((line) => this.#onLine(line), this.#signal);
    void this.#watch();
    await running.finally(() => this.#ended.abort());
    const { name } = this.options.program;
    return this.#loss === undefined
      ? `${name} has ended, and is being restarted. ${this.#describeOutput()}`
      : `${this.#loss}, so ${name} is being restarted.`;
  }

  #onLine(line: string): void {
    if (line.trim() === '') return;
    const { program, fixedOrigin } = this.options;
    this.#lines = [...this.#lines, line].slice(-linesKept);
    if (program.ready?.line.test(line))
      this.#readyAt = Math.min(this.#readyAt, performance.now() + program.ready.afterMs);
    const printed = originsIn(line).filter((origin) => program.origin.test(origin));
    if (printed.length === 0 || fixedOrigin !== undefined) return;
    this.#candidates = [...new Set([...printed, ...this.#candidates])].slice(0, originsKept);
    this.#woken.abort();
  }

  async #watch(): Promise<void> {
    const { options } = this;
    const startedAt = performance.now();
    let [hasShownOutput, hasGivenUnchecked] = [false, false];
    let failingSince: number | undefined;
    while (!this.#signal.aborted) {
      this.#woken = new AbortController();
      const found = performance.now() < this.#readyAt ? undefined : await this.#probe();
      if (this.#signal.aborted) return;
      const now = performance.now();
      if (found?.kind === 'reached') {
        if (found.origin !== this.#origin) {
          [this.#origin, this.#lines] = [found.origin, []];
          this.#candidates = this.#candidates.slice(0, this.#candidates.indexOf(found.origin));
          options.onAddress(found.origin, true);
        }
        failingSince = undefined;
      } else if (this.#origin !== undefined) {
        // A full uplink delays probes too, but its users stay connected.
        failingSince =
          found?.kind === 'offline' || options.hasVisitors() ? undefined : (failingSince ?? now);
        if (now - (failingSince ?? now) >= options.program.lostAfterMs) {
          this.#loss = `${this.#origin} no longer leads here (${found?.reason})`;
          return this.#ended.abort();
        }
      } else if (!hasShownOutput && now - startedAt >= showOutputAfterMs) {
        hasShownOutput = true;
        options.report(this.#describeWait(found));
      } else if (found && !hasGivenUnchecked && now - startedAt >= giveUncheckedAfterMs) {
        hasGivenUnchecked = true;
        options.report(
          `This machine still cannot reach ${found.origin} (${found.reason}). Try the link on a phone before you send it.`,
        );
        options.onAddress(found.origin, false);
      }
      const isSettled = found?.kind === 'reached' || hasGivenUnchecked;
      await sleep(isSettled ? probeEveryMs.working : probeEveryMs.failing, this.#woken.signal);
    }
  }

  /** The result for the newest address that works, or else for the likeliest one. */
  async #probe(): Promise<(ProbeResult & { readonly origin: string }) | undefined> {
    const origins = [...new Set([...this.#candidates, ...(this.#origin ? [this.#origin] : [])])];
    const results = origins.map(async (origin) => ({
      ...(await this.options.probe(origin)),
      origin,
    }));
    for (const pending of results) if ((await pending).kind === 'reached') return pending;
    return this.hasWorked ? results.at(-1) : results[0];
  }

  #describeWait(failure: { readonly origin: string; readonly reason: string } | undefined): string {
    const { name } = this.options.program;
    return failure === undefined
      ? `Waiting for ${name} to open the tunnel and print its https address. ${this.#describeOutput()}`
      : `Waiting for ${failure.origin} to answer (${failure.reason}). ${this.#describeOutput()}`;
  }

  #describeOutput(): string {
    return this.#lines.length === 0
      ? 'It has printed nothing more.'
      : ['It printed:', ...this.#lines].join('\n  ');
  }
}

/** Also resolves when `signal` is aborted. */
function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : ms);
    signal.addEventListener('abort', end);
  });
}
