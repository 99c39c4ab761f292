// Stores the newest version of one of the operator's signed lists, and persists it across restarts.
import * as v from 'valibot';
import { decodeWire, encodeWire } from '../../../lib/encoding/wire-codec.ts';
import type { IdentityId, PeerId } from '../../../lib/ids.ts';
import type { Platform } from '../../../platform/ports.ts';
import { signedDenyListSchema, type SignedDenyList } from '../../../protocol/operator/deny-list.ts';
import { refusedListsMax, type RefusedList } from '../../../protocol/contracts/abuse.ts';
import type { ListKind, Versioned } from '../../../protocol/operator/signed-lists.ts';

export class SignedListStore<List extends Versioned> {
  readonly #key: string;
  #signed: SignedDenyList | undefined;
  #list: List | undefined;
  #refused: readonly RefusedList[] = [];

  constructor(
    private readonly platform: Pick<Platform, 'signer' | 'storage' | 'clock' | 'report'>,
    private readonly operator: IdentityId,
    readonly kind: ListKind<List>,
  ) {
    this.#key = `abuse/${kind.resource}`;
  }

  /** 0 if there is no list. */
  get version(): number {
    return this.#list?.version ?? 0;
  }

  get list(): List | undefined {
    return this.#list;
  }

  get signed(): SignedDenyList | undefined {
    return this.#signed;
  }

  get refused(): readonly RefusedList[] {
    return this.#refused;
  }

  /** Loads the stored list. A list signed by a different operator is ignored. */
  async load(): Promise<void> {
    const stored = await this.platform.storage.get('meta', this.#key);
    const parsed = v.safeParse(
      signedDenyListSchema,
      stored.ok && stored.value instanceof Uint8Array ? decodeWire(stored.value) : undefined,
    );
    const list = parsed.success ? this.kind.read(parsed.output.bytes) : undefined;
    if (!parsed.success || list === undefined || !(await this.#isSigned(parsed.output))) return;
    if (list.version <= this.version) return;
    this.#signed = parsed.output;
    this.#list = list;
  }

  /**
   * Offers a list from a peer (null: from the server). Returns true if it was adopted. An older or
   * badly signed list is rejected and recorded.
   */
  async offer(signed: SignedDenyList, by: PeerId | null): Promise<boolean> {
    const list = this.kind.read(signed.bytes);
    if (list === undefined) return this.#reject(by, `The data is not a valid ${this.kind.name}.`);
    if (!(await this.#isSigned(signed)))
      return this.#reject(by, "The list is not signed by this site's operator.");
    if (list.version === this.version) return false;
    if (list.version < this.version)
      return this.#reject(
        by,
        `Version ${list.version} is older than the current version ${this.version}.`,
      );
    this.#signed = signed;
    this.#list = list;
    const written = await this.platform.storage.write([
      { table: 'meta', key: this.#key, value: encodeWire(signed) },
    ]);
    if (!written.ok)
      this.platform.report('warning', `The ${this.kind.name} could not be saved.`, written.fault);
    return true;
  }

  #isSigned({ bytes, signature }: SignedDenyList): Promise<boolean> {
    return this.platform.signer.verify(this.operator, this.kind.statement(bytes), signature);
  }

  #reject(by: PeerId | null, reason: string): false {
    this.platform.report(
      'warning',
      `The ${this.kind.name} from ${by === null ? 'the server' : by.slice(0, 8)} was refused. ${reason}`,
    );
    this.#refused = [...this.#refused, { by, why: reason, at: this.platform.clock.wall() }].slice(
      -refusedListsMax,
    );
    return false;
  }
}
