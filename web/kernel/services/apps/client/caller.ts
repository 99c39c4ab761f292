// Sends this tab's calls to one app. Only one batch is in flight, which keeps the calls in order. A
// retry reuses its sequence number, so the app applies it only once.
import { FaultError } from '../../../../lib/outcome.ts';
import { callTimeoutMs } from '../../../../protocol/limits.ts';
import {
  callBytesMax,
  callsStatement,
  callsPerBatchMax,
  type AppResponse,
  type AppId,
  type Pass,
} from '../../../../protocol/app-schemas.ts';
import { appsContract } from '../../../../protocol/contracts/apps.ts';
import type { PrimaryRouter } from './primary-router.ts';
import type { AppsContext, AppRegistry } from '../registry/app-registry.ts';

/** A batch holds the first call and as many more as fit. */
export const callBatchBytesMax = 1.5 * callBytesMax;

interface PendingCall {
  readonly call: Uint8Array;
  readonly pass: Pass | undefined;
  readonly resolve: (answer: AppResponse) => void;
  readonly reject: (reason: unknown) => void;
}

export class AppCaller {
  readonly #queue: PendingCall[] = [];
  /**
   * Based on the wall clock, so it also increases when the kernel restarts with the same peer id.
   */
  #sequence: number;
  #isDraining = false;

  constructor(
    private readonly app: AppId,
    private readonly context: AppsContext,
    private readonly registry: AppRegistry,
    private readonly primaries: PrimaryRouter,
  ) {
    this.#sequence = Math.floor(context.platform.clock.wall()) * 1_000;
  }

  call(call: Uint8Array, pass: Pass | undefined): Promise<AppResponse> {
    if (call.length > callBytesMax)
      throw new FaultError(
        'too-large',
        `The call exceeds the limit of ${callBytesMax / 1024} KiB.`,
      );
    return new Promise((resolve, reject) => {
      this.#queue.push({ call, pass, resolve, reject });
      void this.#drain();
    });
  }

  async #drain(): Promise<void> {
    if (this.#isDraining) return;
    this.#isDraining = true;
    await this.registry.find(this.app);
    while (this.#queue.length > 0) {
      const batch = this.#takeBatch();
      try {
        for (const [index, answer] of (await this.#send(batch)).entries())
          batch[index]!.resolve(answer);
      } catch (error) {
        // Later calls may depend on one whose outcome is unknown, so they are not sent.
        const queued =
          error instanceof FaultError && error.code === 'refused' ? [] : this.#queue.splice(0);
        for (const { reject } of [...batch, ...queued]) reject(error);
      }
    }
    this.#isDraining = false;
  }

  #takeBatch(): PendingCall[] {
    const key = this.#queue[0]!.pass?.key;
    let bytes = 0;
    const count = this.#queue.findIndex(
      ({ call, pass }, index) =>
        index >= callsPerBatchMax ||
        (bytes += call.length) > callBatchBytesMax ||
        pass?.key !== key,
    );
    return this.#queue.splice(0, count < 0 ? this.#queue.length : count);
  }

  async #send(batch: readonly PendingCall[]): Promise<AppResponse[]> {
    const { app, context } = this;
    const { self, platform } = context;
    const { manifest } = this.registry.requireLive(app);
    const unsigned = {
      caller: self.peer,
      identity: self.identity,
      number: ++this.#sequence,
      calls: batch.map(({ call }) => call),
    };
    const calls = {
      ...unsigned,
      signature: await platform.signer.sign(callsStatement(app, unsigned)),
    };
    const { pass } = batch[0]!;
    const request = { app, calls, ...(pass && { pass }) };
    const { body, buffers } = await this.primaries.request(
      app,
      (peer) =>
        context.ask(appsContract.submitCalls, request, {
          peer,
          timeoutMs: manifest.callMs + callTimeoutMs,
        }),
      ({ answers }) => answers?.length === batch.length,
    );
    return body.answers!.map(({ ok, data }) => ({ ok, data: buffers[data] ?? new Uint8Array(0) }));
  }
}
