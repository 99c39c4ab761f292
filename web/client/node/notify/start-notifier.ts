// Decides whose jobs a store reports, and connects their alerts to the operator's address.
import { browserClock } from '../../../adapters/browser/browser-clock.ts';
import { hasStrangers } from '../../../adapters/server/site-config.ts';
import type { OpenedSite } from '../open-site.ts';
import { networkOf } from '../site.ts';
import type { ReportedOwners, StoreAlert } from '../store/store-messages.ts';
import { markedLink } from '../../../lib/identity/private-link.ts';
import { Scope } from '../../../platform/runtime/scope.ts';
import type { Environment } from '../folders.ts';
import { AlertPoster } from './alert-poster.ts';
import { postText } from './post-text.ts';

export interface NotifySettings {
  /** Whoever knows the address can post to it, so no message may repeat it. */
  readonly url: string;
  /** These identities' jobs are reported. If there are none, the network decides. */
  readonly owners: readonly string[];
}

interface NotifierDeps {
  readonly linkOrigin: () => string;
  readonly env: Environment;
  readonly report: (message: string) => void;
}

export interface Notifier {
  readonly owners: ReportedOwners;
  add(alert: StoreAlert): void;
  stop(): void;
}

/** Resolves with undefined, and says why, if strangers would decide what is posted. */
export async function startNotifier(
  { url, owners }: NotifySettings,
  { address, site }: OpenedSite,
  { linkOrigin, env, report }: NotifierDeps,
): Promise<Notifier | undefined> {
  if (owners.length === 0 && hasStrangers(site, await networkOf(address))) {
    report(
      "No notifications are posted, because anyone can submit jobs here. Add --notify-for with the public key from each owner's Settings page.",
    );
    return undefined;
  }
  const clock = browserClock(null);
  const scope = new Scope(clock);
  const poster = new AlertPoster(scope, {
    post: (text) => postText(new URL(url), text, env),
    linkOf: (job) => markedLink(new URL(`/jobs/${job}`, linkOrigin()).href, address.networkKey),
    report,
  });
  return {
    owners: owners.length === 0 ? 'all' : owners,
    add: (alert) => poster.add(alert),
    stop() {
      void scope.close();
      clock.stop();
    },
  };
}
