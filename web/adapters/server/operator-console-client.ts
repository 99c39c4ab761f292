// The operator console's client for the server's operator API (signaling/operator/operator-api.ts).
// Only signatures are sent, never the key.
import { hexOf } from '../../lib/bytes/bytes.ts';
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { Signer } from '../../platform/ports.ts';
import {
  parseSignedText,
  readReport,
  signedText,
  type Report,
} from '../../protocol/operator/deny-list.ts';
import {
  proofHeader,
  requestStatement,
  type ListKind,
  type Versioned,
} from '../../protocol/operator/signed-lists.ts';

const responseMsMax = 30_000;
const refusals: Readonly<Record<number, string>> = {
  400: 'The list would exceed the size that tabs accept. Remove old entries first.',
  403: 'The server does not accept this key.',
  409: 'The list was changed elsewhere at the same moment. Try again.',
  413: 'The list is too large for the server or its proxy. Remove old entries first.',
  503: 'The server cannot write to the operator’s directory. See the server’s log.',
};

/** All methods reject with a message for the user. */
export class OperatorClient {
  constructor(
    private readonly signer: Omit<Signer, 'keyedHash'>,
    private readonly sendRequest: (path: string, request: RequestInit) => Promise<Response> = (
      ...request
    ) => fetch(...request),
  ) {}

  async reports(): Promise<Report[]> {
    const text = await (await this.#signed('GET', '/reports')).text();
    return text
      .split('\n')
      .flatMap((line) => parseSignedText(line) ?? [])
      .flatMap(({ bytes }) => readReport(bytes) ?? []);
  }

  async change<List extends Versioned>(
    kind: ListKind<List>,
    change: (list: List) => Partial<List>,
  ): Promise<void> {
    const before = await this.#list(kind);
    const bytes = encodeWire({
      ...before,
      ...change(before),
      version: before.version + 1,
      signedAt: Date.now(),
    });
    await this.#signed(
      'PUT',
      `/${kind.file}`,
      signedText({ bytes, signature: await this.signer.sign(kind.statement(bytes)) }),
    );
  }

  async #list<List extends Versioned>(kind: ListKind<List>): Promise<List> {
    const text = await (await this.#request(`/${kind.file}`)).text();
    if (text.trim() === 'null') return kind.empty;
    const signed = parseSignedText(text);
    // Otherwise the key would sign whatever the server has inserted.
    const isOwn =
      signed !== undefined &&
      (await this.signer.verify(
        this.signer.identity,
        kind.statement(signed.bytes),
        signed.signature,
      ));
    const list = isOwn ? kind.read(signed.bytes) : undefined;
    if (list === undefined)
      throw new Error(`The server’s ${kind.name} is not signed with this key.`);
    return list;
  }

  async #signed(method: string, path: string, body: string | null = null): Promise<Response> {
    // The server's time, because this machine's clock may be off.
    const atMs =
      Date.parse(
        (await this.#request('/deny-list.json', { method: 'HEAD' })).headers.get('date') ?? '',
      ) || Date.now();
    const signature = await this.signer.sign(requestStatement(method, path, atMs));
    return this.#request(path, {
      method,
      body,
      headers: { [proofHeader]: `${atMs} ${hexOf(signature)}` },
    });
  }

  async #request(path: string, request: RequestInit = {}): Promise<Response> {
    const response = await this.sendRequest(path, {
      ...request,
      signal: AbortSignal.timeout(responseMsMax),
    }).catch(() => undefined);
    if (response === undefined) throw new Error('The server cannot be reached.');
    if (!response.ok)
      throw new Error(
        refusals[response.status] ?? `The server responded with status ${response.status}.`,
      );
    return response;
  }
}
