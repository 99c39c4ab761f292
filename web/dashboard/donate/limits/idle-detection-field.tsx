import { useEffect, useState } from 'react';

/** The part of IdleDetector that prompts the user for permission. */
interface IdleDetectorClass {
  requestPermission(): Promise<string>;
}
const detector = (): IdleDetectorClass | undefined =>
  (globalThis as { IdleDetector?: IdleDetectorClass }).IdleDetector;

/**
 * Offers the idle detection permission, which reveals whether other programs are in use. Renders
 * nothing if it is unsupported or denied.
 */
export function IdleDetectionField() {
  const [permission, setPermission] = useState<string>('denied');
  useEffect(() => {
    if (detector() === undefined) return undefined;
    let status: PermissionStatus | undefined;
    let cancelled = false;
    const update = () => setPermission(status?.state ?? 'denied');
    navigator.permissions.query({ name: 'idle-detection' as PermissionName }).then(
      (found) => {
        if (cancelled) return;
        status = found;
        found.addEventListener('change', update);
        update();
      },
      () => undefined,
    );
    return () => {
      cancelled = true;
      status?.removeEventListener('change', update);
    };
  }, []);
  if (permission === 'granted')
    return <span className="sm mute">Lull also waits while you use other programs.</span>;
  if (permission !== 'prompt') return null;
  return (
    <button
      className="link sm"
      type="button"
      onClick={() =>
        void detector()
          ?.requestPermission()
          .catch(() => undefined)
      }
    >
      Also wait while I use other programs
    </button>
  );
}
