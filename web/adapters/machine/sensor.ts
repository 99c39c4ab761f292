// The interface for one optional source of information about the machine. Each sensor has its own
// file, because most browsers support only some. Creating one never throws, whatever the browser
// lacks or refuses.

export interface Sensor<T> {
  /** Null while the value is unknown, or if the browser does not report it. */
  read(): T | null;
  stop(): void;
}

export const unsupportedSensor: Sensor<never> = { read: () => null, stop: () => undefined };
