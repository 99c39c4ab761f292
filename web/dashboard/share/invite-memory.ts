// Remembers what the user last wrote into an invitation to each network.
import * as v from 'valibot';
import { localStorageIfAllowed } from '../../adapters/storage/site-data.ts';
import type { InviteOptions } from '../../lib/identity/invite-link.ts';

const keyOf = (network: string) => `lull-invite~${network}`;
const storedSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ from: v.string(), purpose: v.string(), inUse: v.boolean() }),
);

export function recallInvite(network: string): InviteOptions | undefined {
  const stored = v.safeParse(storedSchema, localStorageIfAllowed()?.getItem(keyOf(network)));
  return stored.success ? stored.output : undefined;
}

export function rememberInvite(network: string, options: InviteOptions): void {
  try {
    localStorageIfAllowed()?.setItem(keyOf(network), JSON.stringify(options));
  } catch {
    // Storage is full, so the next invitation starts empty.
  }
}

export const forgetInvite = (network: string): void =>
  localStorageIfAllowed()?.removeItem(keyOf(network));
