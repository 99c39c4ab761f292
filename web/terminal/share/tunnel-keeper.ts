// Keeps a tunnel running: learns its address from its output, checks that the address leads to this
// site, and restarts the program when it ends or its address is lost.
import { backoffMs } from '../../lib/async/backoff.ts';
import { originsIn, type TunnelProgram } from './tunnel-programs.ts';

/**
 * `refused`: the address answers, but not with this site. `silent`: it does not answer, or is
 * overloaded. `offline`: this machine has no network, which says nothing about the tunnel.
 */
export type ProbeResult =
  | { readonly kind: 'reached' }
  | { readonly kind: 'refused' | 'silent' | 'offline'; readonly reason: string };

type Failure = Exclude<ProbeResult, { kind: 'reached' }> & { readonly origin: string };

export interface TunnelOptions {
  readonly program: TunnelProgram;
  /** Whether another program can be tried if this one ends without having worked. */
  readonly hasAlternative: boolean;
  /** An origin to use instead of the addresses in the program's output. */
  readonly fixedOrigin?: string | undefined;
  /** Runs the program, and resolves when it has ended. */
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
/**
 * Without an address, the program's output is shown after this long, because it may be waiting for
 * the user, for example to log in.
 */
const showOutputAfterMs = 15_000;
/**
 * After this long, an address that does not answer is given out unchecked, because some machines
 * cannot reach their own tunnel, although others can.
 */
const giveUncheckedAfterMs = 60_000;
const linesKept = 8;
const originsKept = 8;

/**
 * Keeps the tunnel running until `signal` aborts or it gives way to an alternative, and resolves
 * when its program has ended. Rejects if `run` does.
 */
export async function keepTunnel(options: TunnelOptions, signal: AbortSignal): Promise<void> {
  let [lastMessage, mayGiveWay] = ['', options.hasAlternative];
  for (let failures = 1; !signal.aborted; failures++) {
    const run = new TunnelRun(options, signal);
    const message = await run.finish();
    if (signal.aborted) return;
    if (run.hasWorked) [failures, lastMessage, mayGiveWay] = [1, '', false];
    if (mayGiveWay)
      return options.report(
        `${options.program.name} cannot open a tunnel. ${run.describeOutput()}`,
      );
    // Time stamps and ids differ between the attempts.
    if (message.replaceAll(/\d+/g, '') !== lastMessage) options.report(message);
    lastMessage = message.replaceAll(/\d+/g, '');
    await sleep(backoffMs(failures, restartDelayMs.first, restartDelayMs.max), signal);
  }
}

/**
 * One run of the program, which has one address: the first printed one that works. Later lines may
 * quote a stranger's request, and a link to the stranger's address would give away its key.
 */
class TunnelRun {
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  /** Aborting this ends the wait for the next probe. */
  #woken = new AbortController();
  #lines: string[] = [];
  /** The addresses that may be the tunnel's, in the order in which they were printed. */
  #candidates: string[];
  #readyAt: number;
  #loss: string | undefined;
  hasWorked = false;

  constructor(
    private readonly options: TunnelOptions,
    signal: AbortSignal,
  ) {
    this.#signal = AbortSignal.any([signal, this.#ended.signal]);
    this.#signal.addEventListener('abort', () => this.#woken.abort());
    this.#candidates = options.fixedOrigin === undefined ? [] : [options.fixedOrigin];
    this.#readyAt = options.program.ready === undefined ? 0 : Infinity;
  }

  /** Resolves with a message that says why the run has ended. */
  async finish(): Promise<string> {
    const running = this.options.run((line) => this.#onLine(line), this.#signal);
    void this.#findAddress().then((origin) =>
      origin === undefined ? undefined : this.#watch(origin),
    );
    await running.finally(() => this.#ended.abort());
    const { name } = this.options.program;
    return this.#loss === undefined
      ? `${name} has ended, and is being restarted. ${this.describeOutput()}`
      : `${this.#loss}, so ${name} is being restarted.`;
  }

  /** Whether the first candidate is sure to be the tunnel's address. */
  get #isCertain(): boolean {
    return this.options.fixedOrigin !== undefined || this.options.program.origin !== undefined;
  }

  #onLine(line: string): void {
    if (line.trim() === '') return;
    const { ready, origin: pattern } = this.options.program;
    this.#lines = [...this.#lines, line].slice(-linesKept);
    if (ready?.line.test(line))
      this.#readyAt = Math.min(this.#readyAt, performance.now() + ready.afterMs);
    const printed = originsIn(line).filter((origin) => pattern?.test(origin) ?? true);
    const all = [...new Set([...this.#candidates, ...printed])];
    const kept = all.slice(0, this.#isCertain ? 1 : originsKept);
    if (this.hasWorked || kept.length === this.#candidates.length) return;
    this.#candidates = kept;
    this.#woken.abort();
  }

  /** Resolves with the tunnel's address, or with undefined if the run ends first. */
  async #findAddress(): Promise<string | undefined> {
    const { options } = this;
    const startedAt = performance.now();
    let [hasShownOutput, hasGivenUp] = [false, false];
    while (!this.#signal.aborted) {
      this.#woken = new AbortController();
      const origins = performance.now() < this.#readyAt ? [] : this.#candidates;
      const probes = origins.map(async (origin) => ({ ...(await options.probe(origin)), origin }));
      let failure: Failure | undefined;
      for (const probe of probes) {
        const result = await probe;
        if (this.#signal.aborted) return undefined;
        if (result.kind === 'reached') return result.origin;
        failure = result;
      }
      const elapsedMs = performance.now() - startedAt;
      if (!hasShownOutput && elapsedMs >= showOutputAfterMs) {
        hasShownOutput = true;
        options.report(this.#describeWait(failure));
      } else if (!hasGivenUp && failure?.kind === 'silent' && elapsedMs >= giveUncheckedAfterMs) {
        hasGivenUp = true;
        this.#giveUnchecked(failure);
      }
      await sleep(hasGivenUp ? probeEveryMs.working : probeEveryMs.failing, this.#woken.signal);
    }
    return undefined;
  }

  #giveUnchecked({ origin, reason }: Failure): void {
    const advice = this.#isCertain
      ? 'Try the link on a phone before you send it.'
      : "If others can, name the tunnel's address with --public.";
    this.options.report(`This machine still cannot reach ${origin} (${reason}). ${advice}`);
    if (this.#isCertain) this.options.onAddress(origin, false);
  }

  /** Ends the run when the address is lost. */
  async #watch(origin: string): Promise<void> {
    const { options } = this;
    [this.hasWorked, this.#lines] = [true, []];
    options.onAddress(origin, true);
    let failingSince: number | undefined;
    for (;;) {
      await sleep(
        failingSince === undefined ? probeEveryMs.working : probeEveryMs.failing,
        this.#signal,
      );
      if (this.#signal.aborted) return;
      const result = await options.probe(origin);
      // A full uplink silences probes too, but its users stay connected.
      if (result.kind === 'refused' || (result.kind === 'silent' && !options.hasVisitors())) {
        failingSince ??= performance.now();
        if (performance.now() - failingSince < options.program.lostAfterMs) continue;
        this.#loss = `${origin} no longer leads here (${result.reason})`;
        return this.#ended.abort();
      }
      failingSince = undefined;
    }
  }

  #describeWait(failure: Failure | undefined): string {
    const { name } = this.options.program;
    return failure === undefined
      ? `Waiting for ${name} to open the tunnel and print its https address. ${this.describeOutput()}`
      : `Waiting for ${failure.origin} to answer (${failure.reason}). ${this.describeOutput()}`;
  }

  describeOutput(): string {
    const output =
      this.#lines.length === 0
        ? 'It has printed nothing more.'
        : ['It printed:', ...this.#lines].join('\n  ');
    const { advice } = this.options.program;
    return advice === undefined || this.hasWorked ? output : `${output}\n${advice}`;
  }
}

/** Waits for `ms`, or until `signal` is aborted. */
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
