// Applies the operator's deny list and restrictions to apps. Each method returns a message, or
// undefined if the rule does not apply.
import type { DeniedState } from '../../../../protocol/contracts/abuse.ts';
import { Denied, nothingDenied } from '../../../../protocol/operator/deny-list.ts';
import { noRestrictions, Restrictions } from '../../../../protocol/operator/restrictions.ts';
import type { RegisteredApp } from './registered-app.ts';

export class OperatorRules {
  #denied = nothingDenied;
  #restrictions = noRestrictions;

  update(state: DeniedState): void {
    this.#denied = new Denied(state.entries);
    this.#restrictions = new Restrictions(state);
  }

  /** Members delete their replicas of a denied app. */
  denialReason({ id, manifest: { codeHash, owner } }: RegisteredApp): string | undefined {
    return this.#denied.appDenial({ id, codeHash, submitter: owner });
  }

  hostingRefusal(app: RegisteredApp): string | undefined {
    return (
      this.denialReason(app) ??
      this.#restrictions.refusalReason('host', app.manifest.owner, app.manifest)
    );
  }

  /** Members keep the log of a suspended app, without a sandbox. */
  runRefusal(app: RegisteredApp): string | undefined {
    return (
      this.denialReason(app) ??
      this.#restrictions.suspensionReason('host', app.manifest.owner, app.manifest)
    );
  }

  /** An outdated version may still run, because an upgrade needs it to export its state. */
  callRefusal(app: RegisteredApp): string | undefined {
    return (
      this.runRefusal(app) ?? this.#restrictions.outdatedReason(app.id, app.manifest.version ?? 1)
    );
  }
}
