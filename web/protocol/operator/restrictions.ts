// Applies the access list and the code policy. Unlike a denial, a restriction deletes nothing: work
// resumes when it is lifted.
import { accessRefusal, type Access, type Right } from './access-list.ts';
import { isApprovable, type Code, type CodePolicy } from './code-policy.ts';

export class Restrictions {
  readonly #approved: ReadonlySet<string>;
  readonly #minimumVersions: ReadonlyMap<string, number>;

  constructor(private readonly lists: Access & { readonly policy: CodePolicy | null }) {
    this.#approved = new Set(lists.policy?.approved.map(({ hash }) => hash));
    this.#minimumVersions = new Map(
      lists.policy?.minimumVersions.map(({ app, version }) => [app, version]),
    );
  }

  /**
   * Why a new job or app is refused, with what the operator needs to allow it; undefined if it is
   * not.
   */
  refusalReason(right: Right, identity: string, code: Code): string | undefined {
    return this.#reason(right, identity, code, 'you');
  }

  /** Why an existing job or app must not run; undefined if it may. */
  suspensionReason(right: Right, identity: string, code: Code): string | undefined {
    const reason = this.#reason(right, identity, code, 'owner');
    return reason && `Suspended. ${reason}`;
  }

  /** Why this version of the app accepts no calls; undefined if it does. */
  outdatedReason(app: string, version: number): string | undefined {
    const minimum = this.#minimumVersions.get(app) ?? 1;
    return version < minimum
      ? `The operator of this site requires version ${minimum} of this app or later. It takes no calls until its owner upgrades it from version ${version}.`
      : undefined;
  }

  #reason(right: Right, identity: string, code: Code, who: 'you' | 'owner'): string | undefined {
    const reason = accessRefusal(this.lists, identity, right, who);
    if (reason === undefined || !isApprovable(code)) return reason;
    return this.#approved.has(code.codeHash)
      ? undefined
      : `${reason} (Or have the code approved: its hash is ${code.codeHash}.)`;
  }
}

export const noRestrictions = new Restrictions({ operator: null, access: null, policy: null });
