// Sends this tab's calls to one app. Only one batch is in flight, which keeps the calls in order. A retry reuses its sequence number, so the app applies it only once.
import { FaultError } from '../../lib/outcome.ts';
import { callTimeoutMs } from '../../limits.ts';
import { callBytesMax, callsStatement, callsTogetherMax, type AppAnswer, type AppId, type Pass } from '../../protocol/app.ts';
import { appsContract } from '../../protocol/contracts/apps.ts';
import type { Primaries } from './primaries.ts';
import type { AppsContext, Registry } from './registry.ts';

/** A batch holds the first call and as many more as fit. */
export const batchBytesMax = 1.5 * callBytesMax;

interface Wanted {
  readonly call: Uint8Array;
  readonly pass: Pass | undefined;
  readonly resolve: (answer: AppAnswer) => void;
  readonly reject: (why: unknown) => void;
}

export class Caller {
  readonly #waiting: Wanted[] = [];
  /** Based on the wall clock, so it also increases when the kernel restarts with the same peer id. */
  #number: number;
  #calling = false;

  constructor(
    private readonly app: AppId,
    private readonly context: AppsContext,
    private readonly registry: Registry,
    private readonly primaries: Primaries,
  ) {
    this.#number = Math.floor(context.platform.clock.wall()) * 1_000;
  }

  call(call: Uint8Array, pass: Pass | undefined): Promise<AppAnswer> {
    if (call.length > callBytesMax) throw new FaultError('too-large', `The call exceeds the limit of ${callBytesMax / 1024} KiB.`);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ call, pass, resolve, reject });
      void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    if (this.#calling) return;
    this.#calling = true;
    await this.registry.find(this.app);
    while (this.#waiting.length > 0) {
      const batch = this.#take();
      try {
        for (const [place, answer] of (await this.#send(batch)).entries()) batch[place]!.resolve(answer);
      } catch (error) {
        // Later calls may depend on one whose outcome is unknown, so they are not sent.
        const behind = error instanceof FaultError && error.code === 'refused' ? [] : this.#waiting.splice(0);
        for (const { reject } of [...batch, ...behind]) reject(error);
      }
    }
    this.#calling = false;
  }

  #take(): Wanted[] {
    const key = this.#waiting[0]!.pass?.key;
    let bytes = 0;
    const count = this.#waiting.findIndex(
      ({ call, pass }, place) => place >= callsTogetherMax || (bytes += call.length) > batchBytesMax || pass?.key !== key,
    );
    return this.#waiting.splice(0, count < 0 ? this.#waiting.length : count);
  }

  async #send(batch: readonly Wanted[]): Promise<AppAnswer[]> {
    const { app, context } = this;
    const { self, platform } = context;
    const { manifest } = this.registry.living(app);
    const unsigned = { caller: self.peer, identity: self.identity, number: ++this.#number, calls: batch.map(({ call }) => call) };
    const calls = { ...unsigned, signature: await platform.signer.sign(callsStatement(app, unsigned)) };
    const { pass } = batch[0]!;
    const request = { app, calls, ...(pass && manifest.v > 1 && { pass }) };
    const { body, buffers } = await this.primaries.ask(
      app,
      (peer) => context.ask(appsContract, 'calls', 'submit', request, { peer, timeoutMs: manifest.callMs + callTimeoutMs }),
      ({ answers }) => answers?.length === batch.length,
    );
    return body.answers!.map(({ ok, data }) => ({ ok, data: buffers[data] ?? new Uint8Array(0) }));
  }
}
