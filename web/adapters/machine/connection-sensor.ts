// Senses whether the connection is metered (Network Information API: Chromium).
import { unsupportedSensor, type Sensor } from './sensor.ts';

/** Subset of NetworkInformation. */
interface Connection extends Pick<EventTarget, 'addEventListener' | 'removeEventListener'> {
  readonly saveData?: boolean;
  /** Absent in desktop browsers. */
  readonly type?: string;
}

export interface ConnectionHost {
  readonly connection?: Connection;
}

export function connectionSensor(
  changed: () => void,
  host: ConnectionHost = navigator as unknown as ConnectionHost,
): Sensor<boolean> {
  const { connection } = host;
  if (connection === undefined) return unsupportedSensor;
  connection.addEventListener('change', changed);
  return {
    read: () => connection.saveData === true || connection.type === 'cellular',
    stop: () => connection.removeEventListener('change', changed),
  };
}
