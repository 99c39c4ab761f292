// Decides whose reports about an app's members are trusted. Keepers are assumed honest, so proving
// that a peer is or was a keeper is enough. The proof is a chain of signatures that starts with the
// owner's, in which each keeper vouches for the one it recruited.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { peerBelongsTo, type PeerId } from '../../../../lib/ids.ts';
import { FaultError, unwrap } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire, encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Signer } from '../../../../platform/ports.ts';
import {
  certificateLinksMax,
  certificateSchema,
  historyStatement,
  keeperStatement,
  type AppId,
  type Certificate,
} from '../../../../protocol/app-schemas.ts';
import { appsContract, appsMax } from '../../../../protocol/contracts/apps.ts';
import type { ServiceContext } from '../../../../platform/service.ts';
import { isCertified, isAppMember, type RegisteredApp } from './registered-app.ts';

const verifiedMax = 8 * appsMax;

/** Whether the owner has signed for this identity. `holder` is an identity, or one of its peers. */
const isRoot = ({ manifest }: RegisteredApp, { members }: Certificate['history'], holder: string) =>
  [manifest.owner, ...members].some((root) => root.slice(0, 32) === holder.slice(0, 32));

async function verifyKeeperCertificate(
  signer: Signer,
  app: RegisteredApp,
  certificate: Certificate,
  peer: PeerId,
): Promise<boolean> {
  const { history, historySignature, links } = certificate;
  if (!isRoot(app, history, links[0]?.issuer ?? peer)) return false;
  if (
    !(await signer.verify(app.manifest.owner, historyStatement(app.id, history), historySignature))
  )
    return false;
  for (const [i, { issuer, signature }] of links.entries())
    if (
      !(await signer.verify(
        issuer,
        keeperStatement(app.id, links[i + 1]?.issuer ?? peer),
        signature,
      ))
    )
      return false;
  return true;
}

export class KeeperCertificates {
  /**
   * This identity's certificates. They outlive its logs, so that a former keeper can still report
   * where an app has moved.
   */
  readonly #own = new Map<AppId, Certificate>();
  /** Keyed by app and peer. */
  readonly #verified = new Set<string>();
  readonly #verifying = new Map<string, Promise<boolean>>();
  readonly #renewed = new Set<string>();

  constructor(private readonly context: ServiceContext<typeof appsContract>) {}

  async load(): Promise<void> {
    const prefix = this.#key('');
    const stored = await this.context.platform.storage.entries('meta', prefix);
    for (const [key, value] of stored.ok ? stored.value : []) {
      const parsed = parse(
        certificateSchema,
        value instanceof Uint8Array ? decodeWire(value) : undefined,
      );
      if (parsed.success) this.#own.set(key.slice(prefix.length), parsed.output);
    }
  }

  delete(id: AppId): void {
    if (this.#own.delete(id))
      void this.context.platform.storage.write([
        { table: 'meta', key: this.#key(id), delete: true },
      ]);
  }

  own(app: RegisteredApp): Certificate | undefined {
    const { history, historySignature } = app.signed;
    return isRoot(app, history, this.context.self.identity)
      ? { history, historySignature, links: [] }
      : this.#own.get(app.id);
  }

  /** Stores the certificate unless the stored chain is at least as short. @throws FaultError */
  async accept(app: RegisteredApp, certificate: Certificate): Promise<void> {
    const { self, platform } = this.context;
    if (certificate.links.length >= (this.#own.get(app.id)?.links.length ?? Infinity)) return;
    if (!(await verifyKeeperCertificate(platform.signer, app, certificate, self.peer)))
      throw new FaultError(
        'refused',
        'The certificate chain does not lead to the owner of the app.',
      );
    unwrap(
      await platform.storage.write([
        { table: 'meta', key: this.#key(app.id), value: encodeWire(certificate) },
      ]),
    );
    this.#own.set(app.id, certificate);
  }

  /** Whether this tab's chain is too long to be extended. */
  isExhausted(app: RegisteredApp): boolean {
    return this.own(app)?.links.length === certificateLinksMax;
  }

  /** Vouches for `peer`. Resolves to true once the peer has stored the certificate. */
  async issue(app: RegisteredApp, peer: PeerId): Promise<boolean> {
    const { self, platform } = this.context;
    const own = this.own(app);
    if (own === undefined || this.isExhausted(app)) return false;
    const link = {
      issuer: self.identity,
      signature: await platform.signer.sign(keeperStatement(app.id, peer)),
    };
    const certificate = { ...own, links: [...own.links, link] };
    return (
      await this.context.ask(appsContract.storeCertificate, { app: app.id, certificate }, { peer })
    ).ok;
  }

  /**
   * Called on the owner, whose signature shortens the chain for the primary and everyone it
   * recruits.
   */
  async renew(app: RegisteredApp): Promise<void> {
    const primary = app.standing?.primary;
    const key = `${app.id} ${primary}`;
    if (
      !isCertified(app) ||
      primary === undefined ||
      this.#renewed.has(key) ||
      !(await this.issue(app, primary))
    )
      return;
    this.#renewed.add(key);
    evictOldest(this.#renewed, appsMax);
  }

  /** Whether `peer` is known to be the owner, or a present or former keeper, of a certified app. */
  isTrusted(app: RegisteredApp, peer: PeerId): boolean {
    if (!isCertified(app)) return false;
    const isNamed = isRoot(app, app.signed.history, peer) || isAppMember(app, peer);
    return (
      isNamed ||
      peerBelongsTo(peer, this.context.self.identity) ||
      this.#verified.has(`${app.id} ${peer}`)
    );
  }

  /** Like `isTrusted`, but first requests an unknown peer's certificate. */
  async verify(app: RegisteredApp, peer: PeerId): Promise<boolean> {
    if (!isCertified(app) || this.isTrusted(app, peer)) return isCertified(app);
    const key = `${app.id} ${peer}`;
    const verifying =
      this.#verifying.get(key) ??
      this.#fetchAndVerify(app, peer).finally(() => this.#verifying.delete(key));
    this.#verifying.set(key, verifying);
    return verifying;
  }

  async #fetchAndVerify(app: RegisteredApp, peer: PeerId): Promise<boolean> {
    const reply = await this.context.ask(appsContract.getCertificate, { app: app.id }, { peer });
    if (
      !reply.ok ||
      !(await verifyKeeperCertificate(this.context.platform.signer, app, reply.value.body, peer))
    )
      return false;
    this.#verified.add(`${app.id} ${peer}`);
    evictOldest(this.#verified, verifiedMax);
    return true;
  }

  #key(id: AppId): string {
    const { network, identity } = this.context.self;
    return `keeper/${network}/${identity}/${id}`;
  }
}
