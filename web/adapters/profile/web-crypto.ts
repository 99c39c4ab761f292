// SHA-256 and Ed25519 on WebCrypto, and the stored identity of this browser profile.
//
// The identity is a 32-byte seed. It is imported once as a non-extractable CryptoKey, which
// IndexedDB stores as such, so signing never touches the seed. The seed has a table of its own and
// is read only for export and for keyed hashes. Without it, an identity could not move to another browser, and would be
// lost with the profile.
import { base64urlnopad } from '@scure/base';
import { openDB, type DBSchema, type IDBPDatabase } from 'idb';
import { backoffMs } from '../../lib/async/backoff.ts';
import { bytesOfHex, concatBytes, hexOf } from '../../lib/bytes/bytes.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { identityId, type IdentityId } from '../../lib/ids.ts';
import { failure, success, unwrap, type Outcome } from '../../lib/outcome.ts';
import type { Digest, Random, Signer } from '../../platform/ports.ts';
import { isPermanentOpenError } from '../storage/idb-storage.ts';
import { supportedBrowsers } from '../browser/feature-check.ts';

/** WebCrypto hashes off the main thread, and takes views as they are. */
export const webDigest: Digest = {
  sha256: async (bytes) => new Uint8Array(await crypto.subtle.digest('SHA-256', viewOf(bytes))),
};

export const seedBytes = 32;
const algorithm = { name: 'Ed25519' } as const;
const hmac = { name: 'HMAC', hash: 'SHA-256' } as const;
/** Attempts to open the database. The page waits for them. */
const openTriesMax = 4;
/** RFC 8410: what comes before the seed in a PKCS #8 private key. */
const pkcs8Head = bytesOfHex('302e020100300506032b657004220420');

interface StoredIdentity {
  readonly identity: string;
  readonly working: CryptoKey;
}

interface Schema extends DBSchema {
  keys: { key: 'current'; value: StoredIdentity };
  seeds: { key: string; value: Uint8Array<ArrayBuffer> };
}

export interface Identity {
  readonly signer: Signer;
  /** False if storage is disabled. The identity then lasts only as long as the page. */
  readonly persistent: boolean;
  /** True if this page load has made and stored it. */
  readonly isNew?: boolean;
  /** The secret seed, only for the user to export. */
  exportSeed(): Promise<Outcome<Uint8Array>>;
  /**
   * Switches to another identity. Takes effect when the profile's tabs reload. The old one remains
   * in `others`.
   */
  importSeed(seed: Uint8Array): Promise<Outcome<IdentityId>>;
  /** The other identities whose secrets are stored here. */
  others(): Promise<Outcome<readonly IdentityId[]>>;
  /** Changes to one of `others`, like `importSeed`. */
  become(other: IdentityId): Promise<Outcome<IdentityId>>;
  /** Deletes the secret of one of `others`; 'refused' for the one in use. */
  remove(other: IdentityId): Promise<Outcome<void>>;
}

const noEd25519 = () =>
  failure(
    'refused',
    `This browser does not support the Ed25519 keys that Lull needs. ${supportedBrowsers}`,
  );

export interface IdentityOptions {
  readonly random: Random;
  readonly name?: string;
}

/**
 * The profile's identity: the stored one, or a new one on the first visit. Two tabs that open at
 * the same time get the same, because the second transaction finds what the first has written.
 * Fault 'refused' if the browser has no Ed25519.
 */
export async function openIdentity({
  random,
  name = 'lull-identity',
}: IdentityOptions): Promise<Outcome<Identity>> {
  const seed = random.bytes(seedBytes);
  let fresh: StoredIdentity;
  try {
    fresh = await keysOf(seed);
  } catch {
    return noEd25519();
  }
  for (let tries = 1; ; tries++) {
    let database: IDBPDatabase<Schema> | undefined;
    try {
      database = await openDB<Schema>(name, 1, {
        upgrade: (made) => {
          made.createObjectStore('keys');
          made.createObjectStore('seeds');
        },
      });
      const stored = await storeIdentity(database, fresh, seed, false);
      return success({ ...identityOf(stored, database, undefined), isNew: stored === fresh });
    } catch (error) {
      database?.close();
      // Retry, because jobs submitted under a temporary identity could not be managed after a
      // reload.
      if (tries >= openTriesMax || isPermanentOpenError(error))
        return success(identityOf(fresh, undefined, seed));
      await new Promise<void>((resolve) => void setTimeout(resolve, backoffMs(tries, 250)));
    }
  }
}

/** An identity from an entered or temporary secret. Nothing is stored. */
export async function identityOfSeed(seed: Uint8Array<ArrayBuffer>): Promise<Outcome<Identity>> {
  try {
    return success(identityOf(await keysOf(seed), undefined, seed));
  } catch {
    return noEd25519();
  }
}

export const signerOfSeed = async (seed: Uint8Array<ArrayBuffer>): Promise<Signer> =>
  unwrap(await identityOfSeed(seed)).signer;

/** The public key of a secret. Nothing is stored. Fault 'refused' if the browser has no Ed25519. */
export async function identityIdOf(seed: Uint8Array): Promise<Outcome<IdentityId>> {
  const identity = await identityOfSeed(new Uint8Array(seed));
  return identity.ok ? success(identity.value.signer.identity) : identity;
}

/**
 * Stores `fresh` if there is no current identity or `replace` is set. Returns the current identity.
 */
async function storeIdentity(
  database: IDBPDatabase<Schema>,
  fresh: StoredIdentity,
  seed: Uint8Array<ArrayBuffer>,
  replace: boolean,
): Promise<StoredIdentity> {
  const transaction = database.transaction(['keys', 'seeds'], 'readwrite', {
    durability: 'strict',
  });
  const found = await transaction.objectStore('keys').get('current');
  if (found === undefined || replace) {
    await transaction.objectStore('seeds').put(seed, fresh.identity);
    await transaction.objectStore('keys').put(fresh, 'current');
  }
  await transaction.done;
  return found === undefined || replace ? fresh : found;
}

function identityOf(
  stored: StoredIdentity,
  database: IDBPDatabase<Schema> | undefined,
  seedInMemory: Uint8Array<ArrayBuffer> | undefined,
): Identity {
  const noStorage = failure(
    'storage',
    'Identities cannot be imported or removed: browser storage is disabled.',
  );
  const importSeed = async (secret: Uint8Array): Promise<Outcome<IdentityId>> => {
    if (secret.length !== seedBytes)
      return failure(
        'malformed',
        `A secret must be ${seedBytes} bytes long, but this one has ${secret.length}.`,
      );
    if (database === undefined) return noStorage;
    try {
      const seed = new Uint8Array(secret);
      const { identity } = await storeIdentity(database, await keysOf(seed), seed, true);
      return success(identityId(identity));
    } catch {
      return failure('storage', 'The identity could not be saved in browser storage.');
    }
  };
  const readSeed = async () => seedInMemory ?? (await database?.get('seeds', stored.identity));
  return {
    signer: webSigner(identityId(stored.identity), stored.working, readSeed),
    persistent: database !== undefined,
    exportSeed: async () => {
      try {
        const seed = await readSeed();
        return seed === undefined
          ? failure('not-found', 'This identity’s secret is not stored in this browser.')
          : success(seed.slice());
      } catch {
        return failure(
          'storage',
          'The identity’s secret key could not be read from browser storage.',
        );
      }
    },
    importSeed,
    others: async () => {
      try {
        const identities = (await database?.getAllKeys('seeds')) ?? [];
        return success(
          identities.filter((identity) => identity !== stored.identity).map(identityId),
        );
      } catch {
        return failure('storage', 'The list of stored identities could not be read.');
      }
    },
    become: async (other) => {
      try {
        const seed = await database?.get('seeds', other);
        return seed === undefined
          ? failure('not-found', 'The selected identity’s secret is not stored in this browser.')
          : await importSeed(seed);
      } catch {
        return failure(
          'storage',
          'The identity’s secret key could not be read from browser storage.',
        );
      }
    },
    remove: async (other) => {
      if (database === undefined) return noStorage;
      try {
        const transaction = database.transaction(['keys', 'seeds'], 'readwrite', {
          durability: 'strict',
        });
        // Another tab may have changed to it in the meantime.
        const current = await transaction.objectStore('keys').get('current');
        const inUse = other === stored.identity || other === current?.identity;
        if (!inUse) await transaction.objectStore('seeds').delete(other);
        await transaction.done;
        return inUse
          ? failure('refused', 'The identity cannot be removed while it is in use.')
          : success(undefined);
      } catch {
        return failure(
          'storage',
          'The identity’s secret key could not be deleted from browser storage.',
        );
      }
    },
  };
}

async function keysOf(seed: Uint8Array<ArrayBuffer>): Promise<StoredIdentity> {
  const pkcs8 = concatBytes([pkcs8Head, seed]);
  const [working, publicKey] = await Promise.all([
    crypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']),
    exportedPublicKey(pkcs8).catch(() => computedPublicKey(seed)),
  ]);
  return { identity: hexOf(publicKey), working };
}

/**
 * Exports the public key from a temporary, extractable copy of the private key.
 * @throws in Firefox up to 140, which does not derive the public key
 */
async function exportedPublicKey(pkcs8: Uint8Array<ArrayBuffer>): Promise<Uint8Array> {
  const extractable = await crypto.subtle.importKey('pkcs8', pkcs8, algorithm, true, ['sign']);
  const { x } = await crypto.subtle.exportKey('jwk', extractable);
  if (x === undefined) throw new Error('the exported JWK has no public key');
  return base64urlnopad.decode(x);
}

/** The fallback, loaded on demand. It takes 70 ms. */
const computedPublicKey = async (seed: Uint8Array): Promise<Uint8Array> =>
  (await import('@noble/ed25519')).getPublicKeyAsync(seed);

function webSigner(
  identity: IdentityId,
  working: CryptoKey,
  readSeed: () => Promise<Uint8Array<ArrayBuffer> | undefined>,
): Signer {
  let hashKey: Promise<CryptoKey> | undefined;
  const importHashKey = async () => {
    // If the browser has cleared its storage, the identity ends with this page, and any key will do.
    const seed = await readSeed().catch(() => undefined);
    const secret = seed ?? crypto.getRandomValues(new Uint8Array(seedBytes));
    return crypto.subtle.importKey('raw', secret, hmac, false, ['sign']);
  };
  /** An LRU cache: importing a public key costs more than a verification. */
  const verifying = new Map<IdentityId, Promise<CryptoKey>>();
  const keyOf = (of: IdentityId) => {
    const key =
      verifying.get(of) ??
      crypto.subtle.importKey('raw', bytesOfHex(of), algorithm, false, ['verify']);
    verifying.delete(of);
    verifying.set(of, key);
    evictOldest(verifying, 512);
    return key;
  };
  return {
    identity,
    sign: async (bytes) =>
      new Uint8Array(await crypto.subtle.sign(algorithm, working, viewOf(bytes))),
    keyedHash: async (bytes) =>
      new Uint8Array(
        await crypto.subtle.sign(hmac, await (hashKey ??= importHashKey()), viewOf(bytes)),
      ),
    verify: async (by, bytes, signature) => {
      try {
        return await crypto.subtle.verify(
          algorithm,
          await keyOf(by),
          viewOf(signature),
          viewOf(bytes),
        );
      } catch {
        // The key is not a point on the curve, so no signature can be valid.
        return false;
      }
    },
  };
}

/** WebCrypto refuses shared memory, but none of ours is shared. */
const viewOf = (bytes: Uint8Array) => bytes as Uint8Array<ArrayBuffer>;
