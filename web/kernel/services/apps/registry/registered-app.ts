// An app as the registry knows it (its signed manifest, history and last reported status), and
// functions to sign and verify one.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { ObjectId, PeerId } from '../../../../lib/ids.ts';
import { FaultError } from '../../../../lib/outcome.ts';
import { parse } from '../../../../lib/encoding/fast-validate.ts';
import { decodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { Platform } from '../../../../platform/ports.ts';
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
} from '../../../../protocol/app-schemas.ts';
import {
  type ReplicaSetStatus,
  type AppAnnouncement,
} from '../../../../protocol/contracts/apps.ts';

export interface RegisteredApp {
  readonly id: AppId;
  /** The latest manifest: that of `revision`, if there is one. */
  readonly manifest: AppManifest;
  readonly signed: SignedApp;
  readonly revision: Revision | undefined;
  readonly standing: ReplicaSetStatus | null;
  /** The peer that `standing` came from. */
  readonly source?: PeerId | undefined;
}

/** @throws FaultError */
export function parseAppManifest({ manifest }: SignedApp | Revision): AppManifest {
  const parsed = parse(appManifestSchema, decodeWire(manifest));
  if (!parsed.success) throw new FaultError('malformed', `Invalid app manifest: ${parsed.message}`);
  return parsed.output;
}

export const revisionOf = ({ revision = 0 }: AppManifest): number => revision;
export const hasAppEnded = ({ signed }: RegisteredApp): boolean =>
  signed.history.members.length === 0;
/**
 * False for some apps of storage formats 2 to 6, whose keepers hold no certificates. A revision
 * cannot change this.
 */
export const isCertified = ({ manifest }: RegisteredApp): boolean =>
  manifest.nonce.startsWith(certifiedNoncePrefix);
export const toWireApp = ({ signed, standing, revision }: RegisteredApp): AppAnnouncement => ({
  app: signed,
  standing,
  ...(revision && { revision }),
});

/** Verifies the owner's signatures on a received app. @throws FaultError */
export async function verifyApp(
  platform: Pick<Platform, 'digest' | 'signer'>,
  { app: signed, standing, revision }: AppAnnouncement,
): Promise<RegisteredApp> {
  const { digest, signer } = platform;
  const manifest = parseAppManifest(signed);
  const id = hexOf(await digest.sha256(signed.manifest));
  const isSignedByOwner =
    (await signer.verify(manifest.owner, appStatement(id), signed.signature)) &&
    (await signer.verify(
      manifest.owner,
      historyStatement(id, signed.history),
      signed.historySignature,
    ));
  if (!isSignedByOwner) throw new FaultError('refused', 'The app is not signed by its owner.');
  const app = { id, manifest, signed, standing, revision: undefined };
  return revision === undefined ? app : applyRevision(platform, app, revision);
}

const immutableFields = [
  'owner',
  'network',
  'nonce',
  'runtime',
  'createdAt',
  'expires',
  'softExpiry',
] as const;

/**
 * Returns the app with this revision.
 * @throws FaultError unless its owner has signed the revision
 */
export async function applyRevision(
  { signer }: Pick<Platform, 'signer'>,
  app: RegisteredApp,
  revision: Revision,
): Promise<RegisteredApp> {
  const manifest = parseAppManifest(revision);
  if (
    !(await signer.verify(
      app.manifest.owner,
      revisionStatement(app.id, revision.manifest),
      revision.signature,
    ))
  )
    throw new FaultError('refused', 'The revision is not signed by the owner of the app.');
  const changed = immutableFields.find((field) => manifest[field] !== app.manifest[field]);
  if (changed !== undefined)
    throw new FaultError('refused', `An app cannot change its "${changed}".`);
  return { ...app, manifest, revision };
}

/** Signs the app's first manifest and a history, as the owner. */
export async function signApp(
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
export const isNewerStatus = (next: ReplicaSetStatus, before: ReplicaSetStatus | null): boolean =>
  before === null ||
  next.term > before.term ||
  (next.term === before.term && next.index >= before.index);

/**
 * The snapshot that is no longer needed. Only reports from one term are reliably ordered: a new
 * primary may still name an older snapshot.
 */
export const replacedState = (
  before: ReplicaSetStatus | null,
  next: ReplicaSetStatus | null,
): ObjectId | null =>
  before !== null &&
  next?.term === before.term &&
  next.index > before.index &&
  next.state !== before.state
    ? before.state
    : null;

/** The members in the order to try them: the primary first. */
export const appMembersOf = ({ signed, standing }: RegisteredApp): readonly PeerId[] =>
  standing === null
    ? signed.history.members
    : [standing.primary, ...standing.members.filter((peer) => peer !== standing.primary)];

export const isSameIdentity = (a: PeerId, b: PeerId): boolean => a.slice(0, 32) === b.slice(0, 32);

/** Whether the identity of `peer` keeps the app, possibly under an earlier peer id. */
export const isAppMember = (app: RegisteredApp, peer: PeerId): boolean =>
  appMembersOf(app).some((member) => isSameIdentity(member, peer));
