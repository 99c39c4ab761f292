// The operator's HTTP API. Tabs fetch the signed lists and submit reports, which are only appended
// to a file.
//
//   GET /deny-list.json and the other lists  the signed list, or null
//   POST /reports                            204 saved (or a duplicate) · 400, 403 do not retry · 429, 503 retry later
//
// For the operator's console, which signs each request (403 otherwise):
//
//   PUT /deny-list.json and the other lists  204 saved · 409 not the next version · 400, 413, 503
//   GET /reports                             one signed report per line
import { appendFile, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import type { IdentityId } from '../../web/lib/ids.ts';
import { parseSignedText, signedText } from '../../web/protocol/operator/deny-list.ts';
import { denyListBytesMax } from '../../web/protocol/limits.ts';
import {
  listKinds,
  proofHeader,
  requestStatement,
} from '../../web/protocol/operator/signed-lists.ts';
import { inheritOwner } from '../owned-files.ts';
import { requestAddress } from '../client-address.ts';
import { isSignedBy } from '../verify-signature.ts';
import type { ServerLimits } from '../limits.ts';
import type { ServerMetrics } from '../metrics.ts';
import {
  verifyReport,
  readOperatorPublicKey,
  reportsFile,
  readFileIfExists,
} from './operator-files.ts';
import { ServedList } from './served-list.ts';
import { TokenBucket, TokenBuckets } from '../../web/lib/async/token-bucket.ts';

/** How long a signed request is valid. */
const proofMsMax = 60_000;
/** A list in hex, with its signature. */
const listBodyBytesMax = 2 * denyListBytesMax + 256;
const appendsMax = 32;

export interface OperatorResponse {
  readonly status: number;
  readonly text?: string;
}

export interface OperatorApiOptions {
  readonly directory: string;
  readonly limits: ServerLimits;
  readonly metrics: ServerMetrics;
  readonly nowMs: () => number;
  readonly proxyHops: number;
  readonly report: (message: string) => void;
}

/** @throws Error with a one-line message for the user, if the directory has no public key */
export async function openOperatorApi(options: OperatorApiOptions): Promise<OperatorApi> {
  const key = await readOperatorPublicKey(options.directory);
  const api = new OperatorApi(key, options);
  for (const list of api.lists.values()) await list.text();
  return api;
}

export class OperatorApi {
  /** By path. */
  readonly lists: ReadonlyMap<string, ServedList>;
  /** The reporter and job of each report in the file. */
  #savedReports = new Set<string>();
  #bytes = -1;
  #appending = 0;
  readonly #perAddress: TokenBuckets;
  readonly #all: TokenBucket;

  constructor(
    readonly key: IdentityId,
    private readonly options: OperatorApiOptions,
  ) {
    this.lists = new Map(
      listKinds.map((kind) => [`/${kind.file}`, new ServedList(kind, key, options)]),
    );
    this.#perAddress = new TokenBuckets(options.limits.reportRate, options.nowMs);
    this.#all = new TokenBucket(options.limits.reportRateOfAll, options.nowMs);
  }

  /** Undefined if the request is not for this API. */
  handle(path: string, request: IncomingMessage): Promise<OperatorResponse> | undefined {
    const { method } = request;
    const list = this.lists.get(path);
    if (path === '/reports' && method === 'POST')
      return this.#receiveReport(request).then((status) => ({ status }));
    if (!(path === '/reports' && method === 'GET') && !(list !== undefined && method === 'PUT'))
      return undefined;
    if (!this.#isOperator(path, request)) return Promise.resolve({ status: 403 });
    return list === undefined ? this.#reports() : replace(list, request);
  }

  #isOperator(path: string, { method = '', headers }: IncomingMessage): boolean {
    const [, at, signature = ''] =
      /^(\d{1,15}) ([0-9a-f]{128})$/.exec(String(headers[proofHeader])) ?? [];
    const atMs = Number(at);
    return (
      Math.abs(Date.now() - atMs) < proofMsMax &&
      isSignedBy(this.key, requestStatement(method, path, atMs), signature)
    );
  }

  async #reports(): Promise<OperatorResponse> {
    return {
      status: 200,
      text: (await readFileIfExists(join(this.options.directory, reportsFile))) ?? '',
    };
  }

  /** Validates and saves a tab's report. Never throws. @returns the HTTP status */
  async #receiveReport(request: IncomingMessage): Promise<number> {
    const { limits, metrics, proxyHops } = this.options;
    if (!this.#perAddress.take(requestAddress(request, proxyHops)) || !this.#all.take()) {
      metrics.refused('reports');
      return 429;
    }
    const body = await readBody(request, limits.reportBodyBytesMax);
    if (body === undefined) return 413;
    const report = verifyReport(body);
    if (report === undefined) {
      metrics.refused('malformed');
      return 400;
    }
    // Re-serialised, so that each line is one report, whatever white space it arrived with.
    return this.#write(
      `${report.reporter} ${report.job}`,
      `${signedText(parseSignedText(body)!)}\n`,
    );
  }

  async #write(key: string, line: string): Promise<number> {
    const { directory, limits, metrics, report } = this.options;
    const path = join(directory, reportsFile);
    if (this.#appending >= appendsMax) return 503;
    this.#appending++;
    try {
      const size = (await stat(path).catch(() => undefined))?.size ?? 0;
      // Either the operator has moved the file away or this server has just started. Only what the
      // file holds now counts.
      if (size < this.#bytes || this.#bytes < 0) await this.#loadSavedReports(path);
      this.#bytes = size;
      if (this.#savedReports.has(key)) return 204;
      if (size + line.length > limits.reportsFileBytesMax) {
        metrics.refused('reports');
        return 503;
      }
      this.#savedReports.add(key);
      this.#bytes += line.length;
      await appendFile(path, line, { mode: 0o600 });
      inheritOwner(path);
      metrics.count('lull_reports_total');
      return 204;
    } catch (error) {
      this.#savedReports.delete(key);
      report(`Could not save a report: ${(error as Error).message}`);
      return 503;
    } finally {
      this.#appending--;
    }
  }

  async #loadSavedReports(path: string): Promise<void> {
    const text = (await readFileIfExists(path)) ?? '';
    const reports = text.split('\n').flatMap((line) => (line === '' ? [] : [verifyReport(line)]));
    this.#savedReports = new Set(
      reports.flatMap((report) =>
        report === undefined ? [] : [`${report.reporter} ${report.job}`],
      ),
    );
  }
}

async function replace(list: ServedList, request: IncomingMessage): Promise<OperatorResponse> {
  const body = await readBody(request, listBodyBytesMax);
  return { status: body === undefined ? 413 : await list.replace(body) };
}

/**
 * undefined if the body is too long or breaks off. The server's request timeout ends one that never
 * does.
 */
async function readBody(request: IncomingMessage, bytesMax: number): Promise<string | undefined> {
  const chunks: Buffer[] = [];
  let length = 0;
  try {
    for await (const chunk of request as AsyncIterable<Buffer>) {
      length += chunk.length;
      if (length > bytesMax) return undefined;
      chunks.push(chunk);
    }
  } catch {
    return undefined;
  }
  return Buffer.concat(chunks).toString('utf8');
}
