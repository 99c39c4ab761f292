import { useDeps, useSnapshot } from '../shell/deps.ts';
import type { InstallSite } from './install-commands.ts';

export function useInstallSite(): InstallSite {
  return {
    origin: location.origin,
    networkKey: useDeps().profile.network?.key ?? null,
    fingerprint: useSnapshot((snapshot) => snapshot.siteFingerprint),
  };
}
