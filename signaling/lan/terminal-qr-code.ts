// Draws a link as a QR code in a terminal.
import { renderUnicodeCompact } from 'uqr';

/** The QR code needs `colours` to be dark on white in any terminal, and not only a dark one. */
export const terminalQrCode = (link: string, colours: boolean): string =>
  renderUnicodeCompact(link, { border: 2, invert: colours })
    .split('\n')
    .map((line) => (colours ? `\u001B[30;107m${line}\u001B[0m` : line))
    .join('\n');
