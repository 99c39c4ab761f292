// A sandbox that hands out its spans as plain data, and reports the results that it is given.
import { inputOf } from '../../../worker/item/item-value-codec.ts';
import { ResultBatch } from '../../../worker/sandbox/result-batch.ts';
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { encodeValue } from '../../lib/encoding/value-codec.ts';
import { success } from '../../lib/outcome.ts';
import type { Clock, Sandbox, SandboxHost } from '../../platform/ports.ts';
import type {
  SandboxError,
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../../protocol/sandbox/sandbox-types.ts';
import { decodeForPython } from '../../data/values/decode-value.ts';
import { decodeItemForPython } from '../../data/values/python/decode-item.ts';

export interface ItemOutcome {
  readonly index: number;
  readonly value?: unknown;
  readonly error?: Omit<SandboxError, 'index'>;
  readonly logs?: readonly string[];
  readonly tookMs?: number;
}

/** A request for stdio-donor.ts. */
export interface SpanRequest {
  /** The name of the tab that runs it. */
  readonly by: string;
  readonly code: string;
  readonly semantics: { readonly seed: string };
  readonly items: unknown[][];
}

export class DelegatingSandbox {
  readonly #started: [span: number, request: SpanRequest][] = [];
  /** By the number of a span. */
  readonly #listeners: SandboxHost['event'][] = [];

  constructor(private readonly clock: Clock) {}

  /** The spans that have started since the last call. */
  takeStarted(): [span: number, request: SpanRequest][] {
    return this.#started.splice(0);
  }

  finish(span: number, outcomes: readonly ItemOutcome[]): void {
    const emit = this.#listeners[span]!;
    const batch = new ResultBatch();
    for (const { index, value, error, logs = [], tookMs = 0 } of outcomes) {
      emit({ type: 'log', lines: logs.map((text) => ({ index, text })) });
      if (error === undefined) batch.add(index, encodeValue(value), tookMs, undefined);
      else batch.add(index, new Uint8Array(), tookMs, { ...error, index });
    }
    emit({ type: 'results', results: batch.take() });
    emit({ type: 'finished' });
  }

  of(tab: string): Sandbox {
    return { open: (job, host) => this.#open(tab, job, host), warm: () => undefined };
  }

  async #open(by: string, job: SandboxJob, host: SandboxHost): ReturnType<Sandbox['open']> {
    const shared = [];
    for (const [file, { bytes, ...listed }] of (job.shared ?? []).entries()) {
      const chunks = await host.read!({ file, from: 0, end: bytes });
      if (!chunks.ok) return chunks;
      shared.push({ ...listed, content: concatBytes(chunks.value) });
    }
    const { code, args, seed, epochMs, version, votes, seeded = false, checked = false } = job;
    const program = {
      by,
      code: typeof code === 'string' ? code : new TextDecoder().decode(code),
      args: decodeForPython(args),
      shared,
      semantics: { seed, epochMs, version, seeded, checked, ...(votes && { votes }) },
    };
    let isAlive = true;
    const emit = (event: SandboxEvent) => void (isAlive && host.event(event));
    const kill = () => void (isAlive = false);
    const run = (span: SandboxSpan) => {
      this.#started.push([this.#listeners.length, { ...program, items: itemsOf(span) }]);
      this.#listeners.push(emit);
    };
    this.clock.after(0, () => emit({ type: 'ready' }));
    return success({
      run,
      kill,
      pause: async () => {
        kill();
        return false;
      },
      resume: () => undefined,
      save: async () => undefined,
      setLayers: () => undefined,
    });
  }
}

const itemsOf = (span: SandboxSpan) =>
  Array.from({ length: span.end - span.first }, (_, at) => [
    span.first + at,
    inputOf(span, span.first + at, decodeItemForPython),
  ]);
