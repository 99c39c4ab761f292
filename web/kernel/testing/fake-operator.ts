// A fake site operator: signed lists, and the client through which tabs fetch them.
import { encodeWire } from '../../lib/encoding/wire-codec.ts';
import type { IdentityId } from '../../lib/ids.ts';
import { failure, success } from '../../lib/outcome.ts';
import type { OperatorClient } from '../../platform/ports.ts';
import {
  denyListStatement,
  readReport,
  type DenyEntry,
  type Report,
  type SignedDenyList,
} from '../../protocol/operator/deny-list.ts';
import type { AccessList } from '../../protocol/operator/access-list.ts';
import type { CodePolicy } from '../../protocol/operator/code-policy.ts';
import {
  accessListKind,
  codePolicyKind,
  type ListKind,
} from '../../protocol/operator/signed-lists.ts';
import { testSigner } from './test-crypto.ts';

const signer = testSigner('the operator');
export const operatorKey = signer.identity;

/** A deny list signed by the operator, or by `by`. */
export async function signedList(
  version: number,
  entries: readonly DenyEntry[],
  by = signer,
): Promise<SignedDenyList> {
  const bytes = encodeWire({ v: 1, version, signedAt: 1_000, entries });
  return { bytes, signature: await by.sign(denyListStatement(bytes)) };
}

export async function signedAccess(
  list: Partial<AccessList>,
  by = signer,
): Promise<SignedDenyList> {
  const bytes = encodeWire({ ...accessListKind.empty, ...list });
  return { bytes, signature: await by.sign(accessListKind.statement(bytes)) };
}

export async function signedPolicy(list: Partial<CodePolicy>): Promise<SignedDenyList> {
  const bytes = encodeWire({ ...codePolicyKind.empty, ...list });
  return { bytes, signature: await signer.sign(codePolicyKind.statement(bytes)) };
}

export class FakeOperatorClient implements OperatorClient {
  key: IdentityId | null = operatorKey;
  /** The lists that the server serves. */
  list: SignedDenyList | null = null;
  access: SignedDenyList | null = null;
  policy: SignedDenyList | null = null;
  /** The server cannot be reached. */
  away = false;
  readonly reports: Report[] = [];
  fetches = 0;

  refreshKey() {
    if (!this.away) this.key = operatorKey;
    return Promise.resolve();
  }

  fetchList({ resource }: ListKind) {
    if (resource === 'list') this.fetches++;
    return Promise.resolve(
      this.away ? failure('unreachable', 'The server is away.') : success(this[resource]),
    );
  }

  sendReport({ bytes }: { readonly bytes: Uint8Array }) {
    if (this.away) return Promise.resolve(failure('unreachable', 'The server is away.'));
    this.reports.push(readReport(bytes)!);
    return Promise.resolve(success(undefined));
  }
}
