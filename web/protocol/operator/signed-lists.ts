// The lists that the operator signs. Tabs, the server and the console handle all of them in the
// same way.
import * as v from 'valibot';
import { decodeWire, encodeWire } from '../../lib/encoding/wire-codec.ts';
import { accessListSchema, type AccessList } from './access-list.ts';
import { codePolicySchema, type CodePolicy } from './code-policy.ts';
import { denyListStatement, readDenyList, type DenyList } from './deny-list.ts';

export interface Versioned {
  readonly version: number;
  readonly signedAt: number;
}

export interface ListKind<List extends Versioned = Versioned> {
  readonly name: string;
  /** Its name in the operator's directory, and its path on the site. */
  readonly file: string;
  /** Its key in gossip and in a tab's store. */
  readonly resource: 'list' | 'access' | 'policy';
  /** The list in effect before the first one is signed. */
  readonly empty: List;
  /** What the operator's key signs. */
  statement(list: Uint8Array): Uint8Array;
  /** Undefined if the bytes are not a valid list of this kind. */
  read(list: Uint8Array): List | undefined;
}

export const denyListKind: ListKind<DenyList> = {
  name: 'deny list',
  file: 'deny-list.json',
  resource: 'list',
  empty: { v: 1, version: 0, signedAt: 0, entries: [] },
  statement: denyListStatement,
  read: readDenyList,
};

export const accessListKind: ListKind<AccessList> = {
  name: 'access list',
  file: 'access-list.json',
  resource: 'access',
  empty: { v: 1, version: 0, signedAt: 0, restricted: [], contact: '', credentials: [] },
  statement: (list) => encodeWire(['lull access list v1', list]),
  read(list) {
    const parsed = v.safeParse(accessListSchema, decodeWire(list));
    return parsed.success ? parsed.output : undefined;
  },
};

export const codePolicyKind: ListKind<CodePolicy> = {
  name: 'code policy',
  file: 'code-policy.json',
  resource: 'policy',
  empty: { v: 1, version: 0, signedAt: 0, approved: [], minimumVersions: [] },
  statement: (list) => encodeWire(['lull code policy v1', list]),
  read(list) {
    const parsed = v.safeParse(codePolicySchema, decodeWire(list));
    return parsed.success ? parsed.output : undefined;
  },
};

export const listKinds: readonly ListKind[] = [denyListKind, accessListKind, codePolicyKind];

/**
 * The console proves each request with this header: the time, a space, and its signature over
 * `requestStatement` in hex.
 */
export const proofHeader = 'lull-operator';
export const requestStatement = (method: string, path: string, atMs: number): Uint8Array =>
  encodeWire(['lull operator request v1', method, path, atMs]);
