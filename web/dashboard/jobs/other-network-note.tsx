import { useCallback } from 'react';
import { networkDisplayName } from '../formatting/network-names.ts';
import { useDeps } from '../shell/deps.ts';
import { Link } from '../shell/router.tsx';
import { useLoaded } from '../shell/use-loaded.ts';

/** Explains an empty list to someone who has changed their identity or their network. */
export function OtherNetworkNote() {
  const { profile } = useDeps();
  const { value } = useLoaded(useCallback(() => profile.identity(), [profile]));
  if (!value?.others.length && profile.networks().length === 0) return null;
  return (
    <p className="sm mute">
      This list covers only {networkDisplayName(profile.network)}. For your jobs in another network,
      open its invite link, or switch to it in <Link to="/settings">Settings</Link>.
    </p>
  );
}
