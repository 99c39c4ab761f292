// The Idle Detection permission. Without it, a page cannot see input in other programs.
import { useEffect, useState } from 'react';

/** 'denied' also if the browser has no such API. */
export type IdleDetection = PermissionState;

/** The part of IdleDetector that prompts the user for permission. */
interface IdleDetectorClass {
  requestPermission(): Promise<string>;
}
const detector = (): IdleDetectorClass | undefined =>
  (globalThis as { IdleDetector?: IdleDetectorClass }).IdleDetector;

/** Browsers prompt only during a click, and only until the user has decided. */
export function requestIdleDetection(): void {
  void detector()
    ?.requestPermission()
    .catch(() => undefined);
}

export function useIdleDetection(): IdleDetection {
  const [permission, setPermission] = useState<IdleDetection>('denied');
  useEffect(() => {
    if (detector() === undefined) return undefined;
    const unmounted = new AbortController();
    navigator.permissions.query({ name: 'idle-detection' as PermissionName }).then(
      (status) => {
        const { signal } = unmounted;
        status.addEventListener('change', () => setPermission(status.state), { signal });
        if (!signal.aborted) setPermission(status.state);
      },
      () => undefined,
    );
    return () => unmounted.abort();
  }, []);
  return permission;
}

/** What happens while the donor works in another program. */
export const otherProgramsNotice: Readonly<Record<IdleDetection, string>> = {
  granted:
    'Input in other programs stops it too, though the browser may take some seconds to tell.',
  prompt:
    'To stop for input in other programs too, Lull asks to know when you are using this device. Without that, it stops for them only when they need the processor.',
  denied:
    'This browser does not tell Lull about input in other programs, so it stops for them only when they need the processor.',
};
