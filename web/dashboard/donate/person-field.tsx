import { useEffect, useState } from 'react';

/** The part of IdleDetector that prompts the user for permission. */
interface Asks {
  requestPermission(): Promise<string>;
}
const detector = (): Asks | undefined => (globalThis as { IdleDetector?: Asks }).IdleDetector;

/** Offers the idle detection permission, which reveals whether other programs are in use. Renders nothing if it is unsupported or denied. */
export function PersonField() {
  const [permission, setPermission] = useState<string>('denied');
  useEffect(() => {
    if (detector() === undefined) return undefined;
    let status: PermissionStatus | undefined;
    let gone = false;
    const look = () => setPermission(status?.state ?? 'denied');
    navigator.permissions.query({ name: 'idle-detection' as PermissionName }).then(
      (found) => {
        if (gone) return;
        status = found;
        found.addEventListener('change', look);
        look();
      },
      () => undefined,
    );
    return () => {
      gone = true;
      status?.removeEventListener('change', look);
    };
  }, []);
  if (permission === 'granted') return <span className="sm mute">Lull also waits while you use other programs.</span>;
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
