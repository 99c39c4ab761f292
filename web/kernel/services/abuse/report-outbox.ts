// Queues donors' abuse reports in storage until the server accepts them.
import * as v from 'valibot';
import { backoffMs } from '../../../lib/async/backoff.ts';
import { hexOf } from '../../../lib/bytes/bytes.ts';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import { reportsWaitingMax } from '../../../protocol/limits.ts';
import type { OperatorClient, Platform } from '../../../platform/ports.ts';
import { signedReportSchema, type SignedReport } from '../../../protocol/operator/deny-list.ts';
import { listOf } from '../../../protocol/schemas.ts';
import type { Scope } from '../../../platform/runtime/scope.ts';
import { Timer } from '../../../platform/runtime/timer.ts';

export const reportsKey = 'abuse/reports';
const storedReportsSchema = listOf(signedReportSchema, reportsWaitingMax);

/** The reports in a stored value; none if it cannot be read. */
function reportsIn(stored: unknown): SignedReport[] {
  const parsed = v.safeParse(
    storedReportsSchema,
    stored instanceof Uint8Array ? decodeWire(stored) : [],
  );
  return parsed.success ? parsed.output : [];
}

/**
 * Merges the reports stored under `reportsKey` with those made before the store was opened
 * (`since`). Drops the oldest on overflow. Pure.
 */
export function mergedReports(before: unknown, since: unknown): Uint8Array {
  const reports = [before, since]
    .flatMap(reportsIn)
    .map((report) => [hexOf(report.signature), report] as const);
  return encodeWire([...new Map(reports).values()].slice(-reportsWaitingMax));
}

export class ReportOutbox {
  #waiting: SignedReport[] = [];
  readonly #retry: Timer;
  #attempts = 0;
  #sending = false;

  constructor(
    private readonly scope: Scope,
    private readonly platform: Pick<Platform, 'storage' | 'report'>,
    private readonly client: OperatorClient,
    private readonly changed: () => void,
  ) {
    this.#retry = new Timer(scope, () => void this.#send());
  }

  get waiting(): number {
    return this.#waiting.length;
  }

  async start(): Promise<void> {
    const stored = await this.platform.storage.get('meta', reportsKey);
    this.#waiting = [...reportsIn(stored.ok ? stored.value : undefined), ...this.#waiting].slice(
      -reportsWaitingMax,
    );
    if (this.#waiting.length > 0) this.#retry.start(0);
  }

  /**
   * Tries to send the report immediately.
   * @returns '' if it was delivered, else why it is still queued
   */
  async add(report: SignedReport): Promise<string> {
    this.#waiting.push(report);
    // Drop the oldest on overflow.
    this.#waiting.splice(0, this.#waiting.length - reportsWaitingMax);
    await this.#persist();
    const reason = await this.#send();
    return this.#waiting.includes(report) ? reason || 'Earlier reports are still being sent.' : '';
  }

  /**
   * Sends the queued reports in order.
   * @returns why the first remaining report was not delivered
   */
  async #send(): Promise<string> {
    if (this.#sending) return 'Earlier reports are still being sent.';
    this.#sending = true;
    let reason = '';
    try {
      for (
        let next = this.#waiting[0];
        next !== undefined && !this.scope.isClosed;
        next = this.#waiting[0]
      ) {
        const sent = await this.client.sendReport(next);
        if (!sent.ok && sent.fault.code !== 'refused') {
          reason = sent.fault.message;
          break;
        }
        if (!sent.ok)
          this.platform.report('warning', `A report was refused: ${sent.fault.message}`);
        const delivered = next;
        this.#waiting = this.#waiting.filter((one) => one !== delivered);
        this.#attempts = 0;
      }
    } finally {
      this.#sending = false;
    }
    await this.#persist();
    if (this.#waiting.length > 0) this.#retry.start(backoffMs(++this.#attempts, 30_000, 600_000));
    this.changed();
    return reason;
  }

  async #persist(): Promise<void> {
    const written = await this.platform.storage.write([
      { table: 'meta', key: reportsKey, value: encodeWire(this.#waiting) },
    ]);
    if (!written.ok)
      this.platform.report('warning', 'Queued abuse reports could not be saved.', written.fault);
  }
}
