// The console's operations once it has the operator's key. Every method rejects with a message for
// the user.
import type { Report } from '../../protocol/operator/deny-list.ts';
import type { ListKind, Versioned } from '../../protocol/operator/signed-lists.ts';
import type { Apps } from '../../client/api/app-types.ts';

export interface OperatorSession {
  reports(): Promise<Report[]>;
  /** Signs the next version of the list, sends it to the server and passes it on to other tabs. */
  change<List extends Versioned>(
    kind: ListKind<List>,
    change: (list: List) => Partial<List>,
  ): Promise<void>;
  /**
   * Joins the network with the key as identity, so that its apps belong to the key and not to one
   * browser.
   */
  apps(): Promise<Apps>;
  close(): void;
}

/** `secret`: the text of operator.key. `operator`: the public key that the site names. */
export type OpenOperator = (secret: string, operator: string) => Promise<OperatorSession>;
