// Senses CPU pressure (Compute Pressure API: Chromium). It covers the whole machine, including our own workers.
import { nothingToRead, type Sensor } from './sensor.ts';

export type Pressure = 'nominal' | 'fair' | 'serious' | 'critical';
const known: ReadonlySet<string> = new Set<Pressure>(['nominal', 'fair', 'serious', 'critical']);

/** Subset of PressureObserver. */
interface Observer {
  observe(source: 'cpu', options: { readonly sampleInterval: number }): Promise<void>;
  disconnect(): void;
}

export interface PressureHost {
  readonly PressureObserver?: new (listen: (records: readonly { readonly state: string }[]) => void) => Observer;
  readonly document?: Pick<Document, 'visibilityState' | 'hasFocus' | 'addEventListener' | 'removeEventListener'>;
  readonly addEventListener?: Window['addEventListener'];
  readonly removeEventListener?: Window['removeEventListener'];
}

/** The browser reports only changes, and only to a visible, focused page. So the last value is stale once focus is lost, and observation restarts when focus returns. */
export function pressureSensor(changed: () => void, host: PressureHost = globalThis as unknown as PressureHost): Sensor<Pressure> {
  const { PressureObserver, document } = host;
  if (PressureObserver === undefined) return nothingToRead;
  let state: Pressure | null = null;
  let observer: Observer | undefined;
  const become = (next: Pressure | null) => {
    if (next === state) return;
    state = next;
    changed();
  };
  const begin = () => {
    const begun = new PressureObserver((records) => {
      const last = records.at(-1)?.state ?? '';
      // Ignore a value that was in flight when focus was lost.
      if (observer === begun && known.has(last)) become(last as Pressure);
    });
    observer = begun;
    // If a policy or the platform refuses, the pressure is unknown.
    begun.observe('cpu', { sampleInterval: 1_000 }).catch(() => observer === begun && become(null));
  };
  const end = () => {
    observer?.disconnect();
    observer = undefined;
    become(null);
  };
  const look = () => {
    const told = document === undefined || (document.visibilityState === 'visible' && document.hasFocus());
    if (told && observer === undefined) begin();
    else if (!told && observer !== undefined) end();
  };
  look();
  document?.addEventListener('visibilitychange', look);
  host.addEventListener?.('focus', look);
  host.addEventListener?.('blur', look);
  return {
    read: () => state,
    stop: () => {
      document?.removeEventListener('visibilitychange', look);
      host.removeEventListener?.('focus', look);
      host.removeEventListener?.('blur', look);
      observer?.disconnect();
      observer = undefined;
    },
  };
}
