// An app as the registry knows it (its signed manifest, history and last reported status), and functions to sign and verify one.
import { hexOf } from '../../lib/bytes.ts';
import type { ObjectId, PeerId } from '../../lib/ids.ts';
import { FaultError } from '../../lib/outcome.ts';
import { parse } from '../../lib/parse.ts';
import { decodeWire } from '../../lib/wire-codec.ts';
import type { Platform } from '../../platform.ts';
import {
  appManifestSchema,
  appStatement,
  certifiedNoncePrefix,
  historyStatement,
  revisionStatement,
  type AppId,
  type AppManifest,
  type History,
  type Revision,
  type SignedApp,
} from '../../protocol/app.ts';
import { warningPrefix, type Standing, type ToldApp } from '../../protocol/contracts/apps.ts';

export interface KnownApp {
  readonly id: AppId;
  /** The latest manifest: that of `revision`, if there is one. */
  readonly manifest: AppManifest;
  readonly signed: SignedApp;
  readonly revision: Revision | undefined;
  readonly standing: Standing | null;
  /** The peer that `standing` came from. */
  readonly source?: PeerId | undefined;
}

/** @throws FaultError */
export function manifestIn({ manifest }: SignedApp | Revision): AppManifest {
  const parsed = parse(appManifestSchema, decodeWire(manifest));
  if (!parsed.success) throw new FaultError('malformed', `Invalid app manifest: ${parsed.message}`);
  return parsed.output;
}

export const revisionOf = ({ revision = 0 }: AppManifest): number => revision;
export const hasEnded = ({ signed }: KnownApp): boolean => signed.history.members.length === 0;
/** False if tabs of an older release may keep it: they hold no certificates. A revision cannot change this. */
export const isCertified = ({ manifest }: KnownApp): boolean => manifest.nonce.startsWith(certifiedNoncePrefix);
export const toldOf = ({ signed, standing, revision }: KnownApp): ToldApp => ({ app: signed, standing, ...(revision && { revision }) });

export const warningOf = ({ standing }: KnownApp): string =>
  standing?.problem?.startsWith(warningPrefix) ? standing.problem.slice(warningPrefix.length) : '';

/** Verifies the owner's signatures on a received app. @throws FaultError */
export async function opened(
  platform: Pick<Platform, 'digest' | 'signer'>,
  { app: signed, standing, revision }: ToldApp,
): Promise<KnownApp> {
  const { digest, signer } = platform;
  const manifest = manifestIn(signed);
  const id = hexOf(await digest.sha256(signed.manifest));
  const isOwners =
    (await signer.verify(manifest.owner, appStatement(id), signed.signature)) &&
    (await signer.verify(manifest.owner, historyStatement(id, signed.history), signed.historySignature));
  if (!isOwners) throw new FaultError('refused', 'The app is not signed by its owner.');
  const app = { id, manifest, signed, standing, revision: undefined };
  return revision === undefined ? app : revised(platform, app, revision);
}

const fixed = ['owner', 'network', 'nonce', 'runtime', 'createdAt', 'expires'] as const;

/** Returns the app with this revision. @throws FaultError unless its owner has signed the revision */
export async function revised({ signer }: Pick<Platform, 'signer'>, app: KnownApp, revision: Revision): Promise<KnownApp> {
  const manifest = manifestIn(revision);
  if (!(await signer.verify(app.manifest.owner, revisionStatement(app.id, revision.manifest), revision.signature)))
    throw new FaultError('refused', 'The revision is not signed by the owner of the app.');
  const changed = fixed.find((field) => manifest[field] !== app.manifest[field]);
  if (changed !== undefined) throw new FaultError('refused', `An app cannot change its "${changed}".`);
  return { ...app, manifest, revision };
}

/** Signs the app's first manifest and a history, as the owner. */
export async function signedApp(
  { digest, signer }: Pick<Platform, 'digest' | 'signer'>,
  encoded: Uint8Array,
  history: History,
): Promise<SignedApp> {
  const id = hexOf(await digest.sha256(encoded));
  return {
    manifest: encoded,
    signature: await signer.sign(appStatement(id)),
    history,
    historySignature: await signer.sign(historyStatement(id, history)),
  };
}

/** Whether `next` is at least as recent as `before`. */
export const isLater = (next: Standing, before: Standing | null): boolean =>
  before === null || next.term > before.term || (next.term === before.term && next.index >= before.index);

/** The snapshot that is no longer needed. Only reports from one term are reliably ordered: a new primary may still name an older snapshot. */
export const replacedState = (before: Standing | null, next: Standing | null): ObjectId | null =>
  before !== null && next?.term === before.term && next.index > before.index && next.state !== before.state ? before.state : null;

/** The members in the order to try them: the primary first. */
export const membersOf = ({ signed, standing }: KnownApp): readonly PeerId[] =>
  standing === null ? signed.history.members : [standing.primary, ...standing.members.filter((peer) => peer !== standing.primary)];

export const isSameIdentity = (a: PeerId, b: PeerId): boolean => a.slice(0, 32) === b.slice(0, 32);

/** Whether the identity of `peer` keeps the app, possibly under an earlier peer id. */
export const isMember = (app: KnownApp, peer: PeerId): boolean => membersOf(app).some((member) => isSameIdentity(member, peer));
