// This tab's calls to one app. They stay in order, because the next ones are sent when the last are answered; all that wait go together. What is
// sent again has the same number, so the app does it once.
import { FaultError } from '../../lib/outcome.ts';
import { callTimeoutMs } from '../../limits.ts';
import { callBytesMax, callsStatement, callsTogetherMax, type AppAnswer, type AppId, type Pass } from '../../protocol/app.ts';
import { appsContract } from '../../protocol/contracts/apps.ts';
import type { Primaries } from './primaries.ts';
import type { AppsContext, Registry } from './registry.ts';

/** Of the calls that go together: the first, and what fits behind it. */
export const batchBytesMax = 1.5 * callBytesMax;

interface Wanted {
  readonly call: Uint8Array;
  readonly pass: Pass | undefined;
  readonly resolve: (answer: AppAnswer) => void;
  readonly reject: (why: unknown) => void;
}

export class Caller {
  readonly #waiting: Wanted[] = [];
  /** Grows also where a page begins again under the same name. */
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
    if (call.length > callBytesMax) throw new FaultError('too-large', `One call may have at most ${callBytesMax / 1024} KiB.`);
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
        // Calls behind one whose fate is unknown may depend on it, so they are not sent.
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
