// Applies the access list and the code policy. Unlike a denial, a restriction deletes nothing: work
// resumes when it is lifted.
import { whyNotAllowed, type Access, type Right } from './access-list.ts';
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
  whyRefused(right: Right, identity: string, code: Code): string | undefined {
    return this.#whyNot(right, identity, code, 'you');
  }

  /** Why an existing job or app must not run; undefined if it may. */
  whySuspended(right: Right, identity: string, code: Code): string | undefined {
    const why = this.#whyNot(right, identity, code, 'owner');
    return why && `Suspended. ${why}`;
  }

  /** Why this version of the app accepts no calls; undefined if it does. */
  whyOutdated(app: string, version: number): string | undefined {
    const minimum = this.#minimumVersions.get(app) ?? 1;
    return version < minimum
      ? `The operator of this site requires version ${minimum} of this app or later. It takes no calls until its owner upgrades it from version ${version}.`
      : undefined;
  }

  #whyNot(right: Right, identity: string, code: Code, who: 'you' | 'owner'): string | undefined {
    const why = whyNotAllowed(this.lists, identity, right, who);
    if (why === undefined || !isApprovable(code)) return why;
    return this.#approved.has(code.codeHash)
      ? undefined
      : `${why} (Or have the code approved: its hash is ${code.codeHash}.)`;
  }
}

export const noRestrictions = new Restrictions({ operator: null, access: null, policy: null });
