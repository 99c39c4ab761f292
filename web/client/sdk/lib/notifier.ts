// Notices tell the user of something that is no error, but that they may not expect.

export type Notifier = (message: string) => void;

export const warnOnConsole: Notifier = (message) => console.warn(`Lull: ${message}`);
