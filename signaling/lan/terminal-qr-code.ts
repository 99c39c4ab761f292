// Draws a link as a QR code in a terminal.
import { renderUnicodeCompact } from 'uqr';

/**
 * Draws the QR code. With `colours` it is dark on white in any terminal, and without them only in a
 * dark one.
 */
export const terminalQrCode = (link: string, colours: boolean): string =>
  renderUnicodeCompact(link, { border: 2, invert: colours })
    .split('\n')
    .map((line) => (colours ? `\u001B[30;107m${line}\u001B[0m` : line))
    .join('\n');
